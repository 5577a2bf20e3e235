package remote

import "strconv"

// Via returns a dialer with routes of its own, whose machines are numbered.
func Via(direct Dialer, through ...Dialer) *FallbackDialer {
	var tunnels []Tunnel
	for i, d := range through {
		tunnels = append(tunnels, NamedTunnel{Dialer: d, Name: "m" + strconv.Itoa(i+1)})
	}
	return new(Routes).Via(direct, tunnels...)
}

// NamedTunnel makes a Tunnel of any dialer.
type NamedTunnel struct {
	Dialer
	Name string
}

func (t NamedTunnel) Machine() string { return t.Name }
