package remote

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
)

// SSHConfig is an OpenSSH client configuration; see ssh_config(5). ssh -G resolves its blocks, includes, tokens and
// quoting. weir supports the keywords HostName, Port, User, IdentityFile, CertificateFile, IdentitiesOnly,
// IdentityAgent, ProxyJump, ProxyCommand, HostKeyAlias, UserKnownHostsFile, GlobalKnownHostsFile and RevokedHostKeys.
// Other keywords that affect routing or host verification are reported and ignored.
type SSHConfig struct {
	file, home, user string
	client           *openssh
}

// maxSSHConfig is the maximum file size in bytes. Typical files are a few kilobytes.
const maxSSHConfig = 1 << 20

// ReadSSHConfig reads an OpenSSH client configuration file. home is the directory that ~ expands to. It fails if the
// OpenSSH client is not installed.
func ReadSSHConfig(file, home string) (*SSHConfig, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if len(text) > maxSSHConfig {
		return nil, fmt.Errorf("%s: %w", file, &LimitError{What: "SSH config file", Limit: maxSSHConfig})
	}
	c := &SSHConfig{file: file, home: home}
	if u, err := user.Current(); err == nil {
		c.user = u.Username
	}
	c.client, err = findOpenSSH(file, text)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// unsupportedKeywords are keywords that weir ignores but users may rely on, so they produce a note.
var unsupportedKeywords = []string{
	"AddressFamily", "BindAddress", "BindInterface", "CanonicalizeHostname", "CASignatureAlgorithms",
	"Ciphers", "HostKeyAlgorithms", "KexAlgorithms", "MACs", "PubkeyAcceptedAlgorithms", "KnownHostsCommand",
	"PKCS11Provider", "PreferredAuthentications", "RequiredRSASize", "SecurityKeyProvider", "VerifyHostKeyDNS",
}

// Complete returns h with its empty fields filled in from the configuration for alias, the host name as it
// would be passed to ssh. Fields that are already set take precedence, like options on the ssh command line.
// The jump hosts of h are completed too, using their addresses as aliases. Jump hosts defined in the file
// inherit the credentials of h unless the file overrides them, and their user defaults to the local one, as with ssh.
// The user of any other host stays empty if the file has none. notes has one line for each setting that is ignored.
func (c *SSHConfig) Complete(h Host, alias string) (completed Host, notes []string, err error) {
	r := resolver{SSHConfig: c, alias: alias}
	h, err = r.complete(h, true)
	if err != nil {
		return Host{}, nil, fmt.Errorf("%s, host %s: %w", c.file, alias, err)
	}
	return h, r.notes, nil
}

// resolver holds the state for completing one Host and its jump hosts.
type resolver struct {
	*SSHConfig
	alias    string
	depth    int
	isHop    bool // whether the host is from a ProxyJump
	notes    []string
	resolved settings
}

func (r *resolver) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf("%s, host %s: ", r.file, r.alias)+fmt.Sprintf(format, args...))
}

// resolve looks up the settings for the login that weir will use, and sets the user if it is not weir's default.
func (r *resolver) resolve(h *Host) (err error) {
	user := h.User
	if user == "" && !r.isHop {
		named, err := r.client.namesUser(r.alias)
		if err != nil {
			return err
		}
		if !named {
			r.resolved, err = r.client.query(destination{defaultUser, r.alias})
			return err
		}
	}
	r.resolved, err = r.client.query(destination{user, r.alias})
	h.User = cmp.Or(user, r.resolved.get("User"))
	return err
}

func (r *resolver) complete(h Host, jumps bool) (Host, error) {
	h.SSHConfigFile = r.file
	base := h
	steps := []func(*Host) error{r.resolve, r.address, r.knownHostsFiles, r.hostKeys, r.agent, r.identityFiles}
	switch {
	case jumps && h.Jump == nil:
		steps = append(steps, func(h *Host) error { return r.jump(h, base) })
	case jumps:
		steps = append(steps, r.completeJump)
	}
	for _, step := range steps {
		if err := step(&h); err != nil {
			return Host{}, err
		}
	}
	for _, keyword := range unsupportedKeywords {
		if value := r.resolved.get(keyword); value != "" {
			r.note("ignoring unsupported option %s %s", keyword, value)
		}
	}
	return h, nil
}

func (r *resolver) address(h *Host) (err error) {
	h.Address = cmp.Or(r.resolved.get("HostName"), h.Address)
	if port := r.resolved.get("Port"); port != "" && h.Port == 0 {
		if h.Port, err = strconv.Atoi(port); err != nil || h.Port < 1 || h.Port > 65535 {
			return fmt.Errorf("invalid port %s: must be between 1 and 65535", port)
		}
	}
	return nil
}

// hostKeys fills in the host key settings. It never disables verification, regardless of the configuration.
func (r *resolver) hostKeys(h *Host) (err error) {
	h.HostKeyAlias = cmp.Or(h.HostKeyAlias, r.resolved.get("HostKeyAlias"))
	strict := strings.ToLower(r.resolved.get("StrictHostKeyChecking"))
	strict = cmp.Or(map[string]string{"true": "yes", "false": "no"}[strict], strict) // ssh -G prints true and false
	if strict != "" && strict != "yes" && strict != "ask" {
		r.note("ignoring StrictHostKeyChecking %s: host keys are always verified", strict)
	}
	h.RevokedHostKeys, err = r.expand(r.resolved.get("RevokedHostKeys"), *h)
	return err
}

// agent fills in the agent's settings. As with ssh, an agent that is unavailable is skipped.
func (r *resolver) agent(h *Host) (err error) {
	h.IdentitiesOnly = h.IdentitiesOnly || strings.EqualFold(r.resolved.get("IdentitiesOnly"), "yes")
	socket := strings.Join(r.resolved["identityagent"], "")
	switch {
	case h.AgentSocket != "":
	case socket == "none" && h.Agent:
	case isVariable(socket): // read at each login, because the path changes between sessions
		h.AgentSocket = socket
	default:
		h.AgentSocket, err = r.expand(socket, *h)
	}
	return err
}

// isVariable reports whether the value of IdentityAgent has the form $NAME.
func isVariable(socket string) bool {
	return strings.HasPrefix(socket, "$") && !strings.HasPrefix(socket, "${")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// jump applies ProxyCommand or ProxyJump. The last host in the list of ProxyJump connects to the machine, and the first
// is reached according to its own entry in the configuration.
func (r *resolver) jump(h *Host, login Host) error {
	// Of ProxyCommand and ProxyJump, ssh -G prints only the first in the file, even if it is "none".
	if command := r.resolved.get("ProxyCommand"); command != "" {
		return r.useProxyCommand(h, command)
	}
	list := r.resolved.get("ProxyJump")
	if list == "" {
		return nil
	}
	list, err := r.expand(list, *h)
	if err != nil {
		return err
	}
	if r.depth++; r.depth > maxJumps {
		return fmt.Errorf("more than %d chained jump hosts; check ProxyJump for a loop", maxJumps)
	}
	for i, hop := range strings.Split(list, ",") {
		next, alias, err := parseHop(strings.TrimSpace(hop))
		if err != nil {
			return err
		}
		next.inheritLogin(login)
		next.Jump = h.Jump
		on := resolver{SSHConfig: r.SSHConfig, alias: alias, depth: r.depth, isHop: true}
		if next, err = on.complete(next, i == 0); err != nil {
			return fmt.Errorf("jump host %s: %w", alias, err)
		}
		r.notes = append(r.notes, on.notes...)
		h.Jump = &next
	}
	return nil
}

// completeJump completes a jump host that is set explicitly in h.
func (r *resolver) completeJump(h *Host) error {
	if r.depth++; r.depth > maxJumps {
		return fmt.Errorf("more than %d chained jump hosts; check for a loop", maxJumps)
	}
	on := resolver{SSHConfig: r.SSHConfig, alias: h.Jump.Address, depth: r.depth}
	next, err := on.complete(*h.Jump, true)
	if err != nil {
		return fmt.Errorf("jump host %s: %w", on.alias, err)
	}
	h.Jump, r.notes = &next, append(r.notes, on.notes...)
	return nil
}

// inheritLogin copies the credentials and the known_hosts settings from other, but not the user.
func (h *Host) inheritLogin(other Host) {
	like := other
	like.Name, like.Address, like.Port, like.User, like.Jump = h.Name, h.Address, h.Port, h.User, h.Jump
	like.HostKey, like.HostKeyAlias, like.SudoPassword = "", "", ""
	*h = like
}

// parseHop parses [user@]host[:port] or ssh://[user@]host[:port].
func parseHop(hop string) (h Host, alias string, err error) {
	rest := strings.TrimPrefix(hop, "ssh://")
	if at := strings.LastIndex(rest, "@"); at >= 0 {
		h.User, rest = rest[:at], rest[at+1:]
	}
	alias = rest
	if colon := strings.LastIndex(rest, ":"); colon >= 0 && (strings.Count(rest, ":") == 1 || strings.HasPrefix(rest, "[") && rest[colon-1] == ']') {
		alias = rest[:colon]
		if h.Port, err = strconv.Atoi(rest[colon+1:]); err != nil {
			return Host{}, "", fmt.Errorf("ProxyJump %s: invalid port %q", hop, rest[colon+1:])
		}
	}
	alias = strings.TrimSuffix(strings.TrimPrefix(alias, "["), "]")
	h.Name, h.Address = "jump host "+alias, alias
	if alias == "" {
		return Host{}, "", errors.New("ProxyJump is missing a host name")
	}
	return h, alias, nil
}

// expand expands ~, ${VARIABLE} references and the % tokens that weir supports.
func (r *resolver) expand(value string, h Host) (string, error) {
	value = strings.Trim(value, `"`)
	if rest, ok := strings.CutPrefix(value, "~/"); ok {
		value = filepath.Join(r.home, rest)
	}
	var b strings.Builder
	for i := 0; i < len(value); i++ {
		switch {
		case strings.HasPrefix(value[i:], "${"):
			name, _, closed := strings.Cut(value[i+2:], "}")
			set, ok := os.LookupEnv(name)
			if !closed || !ok {
				return "", fmt.Errorf("%s refers to an environment variable that is not set", value)
			}
			b.WriteString(set)
			i += len("${}") + len(name) - 1
		case value[i] == '%' && i+1 < len(value):
			i++
			token, ok := map[byte]string{
				'%': "%", 'd': r.home, 'u': r.user, 'n': r.alias,
				'h': h.Address, 'p': h.port(), 'r': h.user(),
			}[value[i]]
			if !ok {
				return "", fmt.Errorf("%s contains the unsupported token %%%c; replace it with its value", value, value[i])
			}
			b.WriteString(token)
		default:
			b.WriteByte(value[i])
		}
	}
	return b.String(), nil
}
