package stacks

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/provision/remote"
)

//go:embed addresses.sh
var addressesScript string

// maxAddressBytes exceeds the output of addressesScript for the most addresses that it prints.
const maxAddressBytes = 64 << 10

// inspectMachines declares the architectures of a new stack's machines, and the local addresses of those behind NAT.
func (a commands) inspectMachines(ctx context.Context, p drive.Project, d *draft.Draft) error {
	text, err := d.ReachYAML()
	if err != nil || len(d.Machines) == 0 {
		return err
	}
	if config, err := app.ParseConfig(p, a.Stack, text); err != nil || len(knownMachines(config, p.Root)) == 0 {
		return nil // prompt for no passphrase; writing the file reports an invalid draft
	}
	config, err := a.connectionConfig(ctx, p, *d, app.ParseConfig)
	if err != nil {
		return err
	}
	local := make([]string, len(d.Machines))
	err = a.onKnownMachines(ctx, config, p.Root, func(ctx context.Context, i int, r remote.Runner) error {
		m := &d.Machines[i]
		if err := detectArchitecture(ctx, r, m); err != nil {
			return err
		}
		output, err := readAddresses(ctx, r, m.Address)
		local[i] = addressBehindNAT(m.Address, output)
		return err
	})
	a.useLocalAddresses(d.Machines, local)
	return err
}

// readAddresses returns the output of addressesScript.
func readAddresses(ctx context.Context, r remote.Runner, given string) (string, error) {
	text := "given=" + remote.Quote(given) + "\n" + addressesScript
	out, err := r.Run(ctx, remote.Script{Step: "read the addresses", Text: text, Limit: maxAddressBytes})
	return string(out.Stdout), err
}

// addressBehindNAT returns the local address that given is forwarded to, based on the output of addressesScript. It returns "" if
// given belongs to the machine, or if the output is inconclusive, which leaves the problem to the preflight checks.
func addressBehindNAT(given, output string) string {
	lines := strings.Split(output, "\n")
	if len(lines) < 3 {
		return ""
	}
	own, resolved := parseAddresses(lines[0]), parseAddresses(given+" "+lines[1])
	if len(resolved) == 0 || slices.ContainsFunc(resolved, func(ip netip.Addr) bool { return ip.IsLoopback() || slices.Contains(own, ip) }) {
		return ""
	}
	return localAddress(output)
}

// localAddress returns the address at which other machines can reach a machine, based on the output of
// addressesScript. It returns "" if the output is inconclusive.
func localAddress(output string) string {
	lines := strings.Split(output, "\n")
	if len(lines) < 3 {
		return ""
	}
	own := slices.DeleteFunc(parseAddresses(lines[0]), func(ip netip.Addr) bool { return !ip.IsGlobalUnicast() })
	if arrived := parseAddresses(lines[2]); len(arrived) == 1 && slices.Contains(own, arrived[0]) {
		return arrived[0].String()
	}
	if len(own) == 1 { // an agent on the machine has relayed the connection to the loopback interface
		return own[0].String()
	}
	return ""
}

func parseAddresses(line string) (all []netip.Addr) {
	for word := range strings.FieldsSeq(line) {
		if ip, err := netip.ParseAddr(word); err == nil {
			all = append(all, ip.Unmap().WithZone(""))
		}
	}
	return all
}

// useLocalAddresses gives each machine its entry of local, unless that is empty, and keeps its previous address for SSH.
func (a commands) useLocalAddresses(machines []config.Machine, local []string) {
	count := map[string]int{}
	for i, m := range machines {
		count[m.Address]++
		count[local[i]]++
	}
	changed := false
	for i, address := range local {
		switch m := &machines[i]; {
		case address == "":
		case count[address] > 1:
			a.Console.Warn(fmt.Sprintf("%s is behind NAT, but another machine also has its local address %s; set address and sshAddress yourself (docs/ssh.md#machines-behind-nat)", m.Name, address))
		default:
			m.SSHAddress = cmp.Or(m.SSHAddress, m.Address)
			m.Address = address
			changed = true
			a.Console.Note(fmt.Sprintf("%s is behind NAT, so its address is %s, and its sshAddress is %s", m.Name, m.Address, m.SSHAddress))
		}
	}
	if changed {
		a.Console.Note("Kafka clients outside the machines' network need an external listener (docs/listeners.md#nat)")
	}
}
