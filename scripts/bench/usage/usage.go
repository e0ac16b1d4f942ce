// Package usage measures how much processor time and memory processes use.
package usage

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
)

// ProcessorTime returns the processor time that this process has used so far, or 0 if the system does not report it.
func ProcessorTime() time.Duration {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// ProcessorTimeOf returns the processor time that a process has used so far, if the system reports it.
func ProcessorTimeOf(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	const userField, tick = 11, 10 * time.Millisecond // fields after the name, which may have spaces
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	var user, system int64
	if _, err := fmt.Sscan(strings.Join(fields[min(userField, len(fields)):], " "), &user, &system); err != nil {
		return 0, fmt.Errorf("read the processor time of process %d: %w", pid, err)
	}
	return time.Duration(user+system) * tick, nil
}

// Memory returns the resident memory of a process in bytes, if the system reports it.
func Memory(pid int) (int64, error) { return readStatus(pid, "VmRSS:") }

// PeakMemory returns the peak of a process's resident memory so far, in bytes, if the system reports it. The usage that
// the system reports after the end of a process is of no use for that, because it includes the process that started it.
func PeakMemory(pid int) (int64, error) { return readStatus(pid, "VmHWM:") }

func readStatus(pid int, field string) (int64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), field)
	var kib int64
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		return 0, fmt.Errorf("read %s of process %d: %w", field, pid, err)
	}
	return kib << 10, nil
}
