package p2p

import "testing"

// The test starts no host, so that it sends nothing to a router.
func TestOnlyHostsBehindARouterMapPorts(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		cfg  Config
		want bool
	}{
		"behind a NAT":  {Config{NAT: true, Listen: []string{"/ip4/0.0.0.0/tcp/1"}}, true},
		"reachable":     {Config{Listen: []string{"/ip4/0.0.0.0/tcp/1"}}, false},
		"on loopback":   {Config{NAT: true, Listen: []string{"/ip4/127.0.0.1/tcp/1", "/ip6/::1/tcp/1"}}, false},
		"not listening": {Config{NAT: true, Listen: []string{}}, false},
	} {
		if got := tt.cfg.mapsPorts(); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
