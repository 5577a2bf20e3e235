package peers

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// combined returns three nodes in combined mode. respond returns the line that a machine prints for a listener.
func combined(respond func(from string, to Endpoint) (line string, err error)) Network {
	var n Network
	for _, port := range []int{9092, 9093} {
		for id := range int32(3) {
			n.Endpoints = append(n.Endpoints, Endpoint{id + 1, fmt.Sprint("m", id+1), fmt.Sprintf("m%d.invalid:%d", id+1, port), port == 9093})
		}
	}
	n.On = func(name string) remote.Runner {
		return remotetest.New(name).On(remotetest.Any(), func(remote.Script, []byte) (remote.Result, error) {
			out := "tried\n"
			for _, e := range n.Endpoints {
				line, err := respond(name, e)
				if out += line + "\n"; err != nil {
					return remote.Result{}, err
				}
			}
			return remote.Result{Stdout: []byte(out)}, nil
		})
	}
	return n
}

func TestCheckStop(t *testing.T) {
	const cutOff = "m1 cannot reach broker 2 on m2 at m2.invalid:9092, controller 2 on m2 at m2.invalid:9093"
	for name, c := range map[string]struct {
		// dropped and refused list links as FROM>TO. down is a machine without SSH.
		dropped, refused, down string
		own, voters            string
	}{
		"all connected":                    {},
		"packets are dropped":              {dropped: "m1>m2", own: cutOff},
		"a firewall rejects":               {refused: "m1>m2", own: cutOff},
		"a peer is stopped":                {refused: "m1>m2 m2>m2 m3>m2"},
		"a peer's machine is down":         {dropped: "m1>m2 m3>m2", down: "m2"},
		"the other voters cannot elect":    {dropped: "m3>m2", voters: "m3 cannot reach controller 2 on m2 at m2.invalid:9093"},
		"a peer cannot connect":            {dropped: "m3>m1", own: "m3 cannot reach broker 1 on m1 at m1.invalid:9092, controller 1 on m1 at m1.invalid:9093"},
		"the node is stopped":              {refused: "m1>m1 m2>m1 m3>m1"},
		"the machine itself does not work": {down: "m1", own: "testing the connections of m1"},
	} {
		t.Run(name, func(t *testing.T) {
			own, voters := combined(func(from string, to Endpoint) (string, error) {
				switch link := from + ">" + to.Machine; {
				case from == c.down:
					return "", errors.New("no SSH")
				case strings.Contains(c.dropped, link):
					return "", nil
				case strings.Contains(c.refused, link):
					return "refused " + to.Address, nil
				}
				return to.Address, nil
			}).CheckStop(t.Context(), "m1")
			for _, r := range []struct {
				got  error
				want string
			}{{own, c.own}, {voters, c.voters}} {
				if (r.got == nil) != (r.want == "") || r.got != nil && !strings.HasPrefix(hint.Message(r.got), r.want) {
					t.Errorf("got %v, want %q", r.got, r.want)
				}
			}
		})
	}
}

func TestOf_KeepsPreviousListenersOfDeclaredMachines(t *testing.T) {
	was := kafka.Spec{Version: "4.4.0", Mode: kafka.KRaft, Brokers: []kafka.Broker{{Machine: "m1", ID: 1, Address: "192.0.2.1"}, {Machine: "m2", ID: 2, Address: "192.0.2.2"}}}
	now := was
	now.Brokers, now.TLS = was.Brokers[:1], &kafka.TLS{}
	var got []string
	for _, e := range Of(now, []kafka.Spec{was}) {
		got = append(got, e.String())
	}
	if want := []string{"broker 1 on m1 at 192.0.2.1:9091", "controller 1 on m1 at 192.0.2.1:9093", "broker 1 on m1 at 192.0.2.1:9092"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFirewallCommand_SucceedsWithoutItsTools(t *testing.T) {
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", "PATH="+t.TempDir()+"\n"+firewallCommand).CombinedOutput(); err != nil {
		t.Errorf("got %v: %s", err, out)
	}
}
