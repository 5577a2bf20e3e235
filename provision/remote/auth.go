package remote

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

// credentials holds the authentication methods configured for a Host, in the order in which they are tried.
type credentials struct {
	methods []ssh.AuthMethod
	agent   net.Conn
	// unusable holds the reason for each optional key that was skipped.
	unusable []string
	keys     keyCounter
}

// newCredentials loads the Host's credentials. Agent keys and key files are combined into a single method,
// because x/crypto tries each SSH method only once.
func newCredentials(ctx context.Context, h Host) (*credentials, error) {
	c := new(credentials)
	signers, err := c.publicKeys(ctx, h)
	if err != nil {
		c.close()
		return nil, err
	}
	if len(signers) > 0 {
		c.methods = append(c.methods, ssh.PublicKeys(c.keys.wrap(signers)...))
	}
	if h.Password != "" {
		c.methods = append(c.methods, ssh.Password(h.Password), ssh.KeyboardInteractive(passwordChallenge(h.Password)))
	}
	if len(c.methods) == 0 && !h.Agent {
		return nil, ErrNoCredentials
	}
	return c, nil
}

// maxAuthTriesNotice is the reason with which sshd disconnects; see auth_maxtries_exceeded in auth.c. x/crypto exposes
// it only as text.
const maxAuthTriesNotice = "too many authentication failures"

// rejected returns the error for a handshake that failed with err during authentication.
func (c *credentials) rejected(user string, tried, allowed []string, err error) *AuthError {
	return &AuthError{
		User: user, Tried: tried, Allowed: allowed, Unusable: c.unusable,
		Keys: c.keys.total, OfferedKeys: c.keys.offered,
		TooManyAttempts: strings.Contains(strings.ToLower(err.Error()), maxAuthTriesNotice),
		Err:             err,
	}
}

// publicKeys returns the signers to offer, in the same order as OpenSSH (pubkey_prepare): configured keys that
// the agent holds, then the agent's other keys, then the remaining configured keys. Unless h.Agent is set, the
// agent's other keys come last instead, because they could use up the server's limit on authentication
// attempts.
func (c *credentials) publicKeys(ctx context.Context, h Host) ([]ssh.Signer, error) {
	configured, err := identities(h)
	if err != nil {
		return nil, err
	}
	held, err := c.agentKeys(ctx, h, configured)
	if err != nil {
		return nil, err
	}
	signers, others := partition(held, configured)
	if h.IdentitiesOnly || !h.Agent && h.AgentSocket == "" && h.PrivateKeyFile == "" {
		others = nil
	}
	if h.Agent {
		signers, others = append(signers, others...), nil
	}
	signers, err = c.addConfigured(signers, configured)
	return append(signers, others...), err
}

// agentKeys returns the agent's keys, or nil if the agent is not used for this Host. As with ssh, a missing
// agent is an error only if the Host requires one.
func (c *credentials) agentKeys(ctx context.Context, h Host, configured []identity) ([]ssh.Signer, error) {
	if h.Agent {
		return c.openAgent(ctx, h.agentSocket())
	}
	locked := slices.ContainsFunc(configured, func(id identity) bool { return id.signer == nil })
	if h.agentSocket() == "" || !locked && (h.IdentitiesOnly || h.AgentSocket == "" && h.PrivateKeyFile == "") {
		return nil, nil
	}
	held, err := c.openAgent(ctx, h.agentSocket())
	if err != nil {
		return nil, nil // fall back to the other keys
	}
	return held, nil
}

// agentSocket returns the path of the agent's socket, or "" if there is none.
func (h Host) agentSocket() string {
	switch h.AgentSocket {
	case "", "SSH_AUTH_SOCK":
		return os.Getenv("SSH_AUTH_SOCK")
	case "none":
		return ""
	}
	if isVariable(h.AgentSocket) {
		return os.Getenv(h.AgentSocket[1:])
	}
	return h.AgentSocket
}

// addConfigured appends the configured keys that the agent does not hold, followed by the certificates. An
// unusable key is an error only if it is required or no other key is available.
func (c *credentials) addConfigured(signers []ssh.Signer, configured []identity) ([]ssh.Signer, error) {
	var unusable error
	c.unusable = nil
	for _, id := range configured {
		switch {
		case holds(signers, id.public): // already covered by the agent
		case id.signer != nil:
			signers = append(signers, id.signer)
		case id.needed:
			return nil, id.err
		default:
			unusable = cmp.Or(unusable, id.err)
			c.unusable = append(c.unusable, id.err.Error())
		}
	}
	for _, id := range configured {
		if signer := certSigner(signers, id.certificate); signer != nil {
			signers = append(signers, signer)
		}
	}
	if len(signers) > 0 {
		unusable = nil
	}
	return signers, unusable
}

// certSigner returns a signer for certificate, based on the signer that has its key. It returns nil if there is
// none.
func certSigner(signers []ssh.Signer, certificate *ssh.Certificate) ssh.Signer {
	if certificate == nil {
		return nil
	}
	for _, s := range signers {
		if sameKey(s.PublicKey(), certificate.Key) {
			signer, err := ssh.NewCertSigner(certificate, s)
			if err == nil {
				return signer
			}
		}
	}
	return nil
}

// partition splits the agent's keys into those that are configured for the Host and the rest.
func partition(held []ssh.Signer, configured []identity) (first, others []ssh.Signer) {
	for _, s := range held {
		if slices.ContainsFunc(configured, func(id identity) bool { return sameKey(s.PublicKey(), id.public) }) {
			first = append(first, s)
		} else {
			others = append(others, s)
		}
	}
	return first, others
}

func holds(signers []ssh.Signer, key ssh.PublicKey) bool {
	return slices.ContainsFunc(signers, func(s ssh.Signer) bool { return sameKey(s.PublicKey(), key) })
}

func sameKey(a, b ssh.PublicKey) bool {
	return a != nil && b != nil && bytes.Equal(a.Marshal(), b.Marshal())
}

// close closes the connection to the agent, after which the agent's signers no longer work.
func (c *credentials) close() {
	if c.agent != nil {
		_ = c.agent.Close()
	}
}

func (c *credentials) openAgent(ctx context.Context, socket string) ([]ssh.Signer, error) {
	if socket == "" {
		return nil, errors.New("agent is enabled but SSH_AUTH_SOCK is not set; start an SSH agent with `eval $(ssh-agent)` and `ssh-add`")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, fmt.Errorf("connect to SSH agent: %w; start an agent with `eval $(ssh-agent)` and `ssh-add`", err)
	}
	// Allow as much time as for a handshake, because the agent may prompt the user for confirmation.
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout))
	signers, err := agent.NewClient(conn).Signers()
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("list SSH agent keys: %w", err)
	}
	c.agent = conn
	return signers, nil
}

// passwordChallenge returns a callback that sends the password for every non-echoed keyboard-interactive prompt. An
// echoed prompt asks for something else, such as a user name or a token, and must not receive the password.
func passwordChallenge(password string) ssh.KeyboardInteractiveChallenge {
	return func(_, _ string, questions []string, echos []bool) ([]string, error) {
		answers := make([]string, len(questions))
		for i := range questions {
			if echos[i] {
				return nil, errors.New("the server prompted for something other than a password")
			}
			answers[i] = password
		}
		return answers, nil
	}
}

// maxStderrLines is the maximum number of stderr lines included in a message.
const maxStderrLines = 5

// trace matches stack trace lines: "at kafka.Kafka.main(Kafka.scala)" and "... 12 more" in Java, and "goroutine
// 1 [running]:" and file positions in Go. call matches a Go function call, which is treated as part of a trace
// only if it follows another trace line.
var (
	trace = regexp.MustCompile(`^(at .+\(.*\)|\.\.\. \d+ (more|common frames omitted)|goroutine \d+ \[.*\]:|created by .+|\S+\.go:\d+( \+0x[0-9a-f]+)?)$`)
	call  = regexp.MustCompile(`^[\w./*()-]+\(.*\)$`)
)

// systemdMessage matches systemd's own lines in a unit's journal. They only report that the unit failed, which
// the caller already knows.
var systemdMessage = regexp.MustCompile(`^(\S+\.service: |Start(ed|ing) |Stopp(ed|ing) |Failed to start )`)

// SummarizeStderr returns the last few relevant lines of stderr, sanitized with Plain and joined by "; ". It
// drops stack traces, and drops systemd's own messages unless there is nothing else. It returns "" if no lines
// remain.
func SummarizeStderr(stderr string) string {
	var all, configured []string
	traced := false
	for line := range strings.Lines(stderr) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		if traced = trace.MatchString(line) || traced && call.MatchString(line); traced {
			continue
		}
		all = append(all, line)
		if !systemdMessage.MatchString(line) {
			configured = append(configured, line)
		}
	}
	if len(configured) == 0 {
		configured = all
	}
	configured = configured[max(0, len(configured)-maxStderrLines):]
	for i, line := range configured {
		configured[i] = Plain(line)
	}
	return strings.Join(configured, "; ")
}
