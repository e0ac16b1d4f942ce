package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/durable"
)

const serviceName = "floe-folder"

// userService is how a system runs floe folder run for a user.
type userService struct {
	file    string // exists while the service is installed
	content string
	// The commands of the service manager.
	check   []string   // succeeds if there is a manager
	reload  [][]string // after the file has changed; they may fail
	start   []string   // also if it runs
	atBoot  []string   // lets it run before the user logs in; nil: that is not possible
	stop    []string
	logHint string
}

func systemdService(program, configHome string, env []string) userService {
	quote := func(text string) string { return strings.ReplaceAll(strconv.Quote(text), "%", "%%") }
	variables := ""
	for i := 0; i < len(env); i += 2 {
		variables += "Environment=" + quote(env[i]+"="+env[i+1]) + "\n"
	}
	const unit = serviceName + ".service"
	control := func(args ...string) []string { return append([]string{"systemctl", "--user"}, args...) }
	return userService{
		file: filepath.Join(configHome, "systemd", "user", unit),
		content: `[Unit]
Description=Floe keeps folders in step with buckets
StartLimitIntervalSec=0

[Service]
ExecStart=` + quote(program) + " folder run\n" + variables + `Restart=always
RestartSec=10
Nice=10

[Install]
WantedBy=default.target
`,
		check: control("show-environment"), reload: [][]string{control("daemon-reload"), control("try-restart", unit)},
		start: control("enable", "--now", unit), atBoot: []string{"loginctl", "--no-ask-password", "enable-linger"},
		stop: control("disable", "--now", unit), logHint: "journalctl --user -u " + serviceName,
	}
}

func launchdService(program, home string, env []string) userService {
	variables := ""
	for i := 0; i < len(env); i += 2 {
		variables += "<key>" + env[i] + "</key><string>" + html.EscapeString(env[i+1]) + "</string>"
	}
	file, log := filepath.Join(home, "Library", "LaunchAgents", serviceName+".plist"), filepath.Join(home, "Library", "Logs", serviceName+".log")
	domain := "gui/" + strconv.Itoa(os.Getuid())
	stop := []string{"launchctl", "bootout", domain + "/" + serviceName}
	return userService{
		file: file,
		content: `<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
<key>Label</key><string>` + serviceName + `</string>
<key>ProgramArguments</key><array><string>` + html.EscapeString(program) + `</string><string>folder</string><string>run</string></array>
<key>EnvironmentVariables</key><dict>` + variables + `</dict>
<key>KeepAlive</key><true/>
<key>StandardErrorPath</key><string>` + html.EscapeString(log) + `</string>
</dict></plist>
`,
		check: []string{"launchctl", "print", domain}, reload: [][]string{stop, {"launchctl", "bootstrap", domain, file}},
		start: []string{"launchctl", "kickstart", domain + "/" + serviceName}, stop: stop, logHint: log,
	}
}

// windowsService is a script in the user's Startup folder. A service of Windows would need an administrator.
func windowsService(program, configHome string, env []string) userService {
	escape := strings.NewReplacer("%", "%%").Replace
	content := "@echo off\r\nchcp 65001 >nul\r\n"
	for i := 0; i < len(env); i += 2 {
		content += `set "` + env[i] + "=" + escape(env[i+1]) + "\"\r\n"
	}
	file := filepath.Join(configHome, "Microsoft", "Windows", "Start Menu", "Programs", "Startup", serviceName+".cmd")
	return userService{
		file: file, content: content + `start "` + serviceName + `" /min "` + escape(program) + "\" folder run\r\n",
		start: []string{"cmd", "/c", "call", file}, logHint: "the window " + serviceName,
	}
}

// findService returns the service of this user and this program.
func findService(a *cli.App) (userService, error) {
	program, err := exec.LookPath(os.Args[0]) // unlike os.Executable, it keeps a link that an update moves
	if err != nil {
		program, err = os.Executable()
	}
	if err != nil {
		return userService{}, err
	}
	if program, err = filepath.Abs(program); err != nil {
		return userService{}, err
	}
	configDir, err := config.Dir(a)
	if err != nil {
		return userService{}, err
	}
	var env []string // names and values in turn
	for _, name := range []string{"XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME"} {
		if value := a.Getenv(name); value != "" {
			env = append(env, name, value)
		}
	}
	switch runtime.GOOS {
	case "darwin":
		return launchdService(program, a.Getenv("HOME"), env), nil
	case "windows":
		return windowsService(program, a.Getenv("APPDATA"), env), nil
	}
	return systemdService(program, filepath.Dir(configDir), env), nil
}

// callManager runs a command of the service manager. An empty one succeeds.
func callManager(ctx context.Context, command []string) error {
	if len(command) == 0 {
		return nil
	}
	const patience = 2 * time.Minute // more than systemd gives a service to stop
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...) //nolint:gosec // the commands come from a userService
	cmd.WaitDelay = time.Second                                 // what it starts may keep the output open
	out, err := cmd.CombinedOutput()
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return nil
	}
	return fmt.Errorf("%s: %s", strings.Join(command, " "), cmp.Or(string(bytes.TrimSpace(out)), err.Error()))
}

// serviceFlag is --no-service.
type serviceFlag struct{ isOff bool }

func (f *serviceFlag) addFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.isOff, "no-service", false, "install no service: you start floe folder run yourself")
}

// install makes sure that the service runs, now and after a reboot.
func (f *serviceFlag) install(ctx context.Context, a *cli.App) error {
	if f.isOff {
		return nil
	}
	s, err := findService(a)
	if err == nil {
		err = s.install(ctx)
	}
	if err != nil {
		return cli.WithHint(fmt.Errorf("the folder is on the list, but no service keeps it in step: %w", err),
			"keep floe folder run running in another way, for instance with the line \"@reboot floe folder run\" in crontab -e; --no-service then skips this step")
	}
	when := "after a reboot"
	if s.atBoot == nil {
		when = "when you log in"
	} else if callManager(ctx, s.atBoot) != nil {
		when = "when you log in, or at boot after sudo loginctl enable-linger $USER"
	}
	a.PrintNotice("the service %s runs, and starts again %s; its log: %s", serviceName, when, s.logHint)
	return nil
}

func (s userService) install(ctx context.Context) error {
	if err := callManager(ctx, s.check); err != nil {
		return err
	}
	if old, err := os.ReadFile(s.file); err != nil || string(old) != s.content {
		if err := os.MkdirAll(filepath.Dir(s.file), 0o700); err != nil {
			return err
		}
		if err := durable.WriteFile(s.file, []byte(s.content), 0o600); err != nil {
			return err
		}
		for _, command := range s.reload {
			_ = callManager(ctx, command) // it fails if the service was not there; starting tells the rest
		}
	}
	return callManager(ctx, s.start)
}

// removeService stops and removes the service, if it is installed.
func removeService(ctx context.Context, a *cli.App) error {
	s, err := findService(a)
	if err != nil || !cli.FileExists(s.file) {
		return err
	}
	if err := callManager(ctx, s.stop); err != nil {
		a.PrintNotice("the service may run until the next reboot, with nothing to do: %v", err)
	}
	return os.Remove(s.file)
}
