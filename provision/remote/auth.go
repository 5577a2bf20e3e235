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

// credentials are the ways to authenticate that a Host sets, in order.
type credentials struct {
	methods []ssh.AuthMethod
	agent   net.Conn
	// unusable says why keys that may be passed over were.
	unusable []string
}

// newCredentials opens what the Host names. Signers of the agent and of keys
// make one method: x/crypto tries each SSH method once.
func newCredentials(ctx context.Context, h Host) (*credentials, error) {
	c := new(credentials)
	signers, err := c.publicKeys(ctx, h)
	if err != nil {
		c.close()
		return nil, err
	}
	if len(signers) > 0 {
		c.methods = append(c.methods, ssh.PublicKeys(signers...))
	}
	if h.Password != "" {
		c.methods = append(c.methods, ssh.Password(h.Password), ssh.KeyboardInteractive(answerWith(h.Password)))
	}
	if len(c.methods) == 0 && !h.Agent {
		return nil, ErrNoCredentials
	}
	return c, nil
}

// publicKeys are the signers to offer, in the order of OpenSSH (pubkey_prepare): the
// Host's own keys that the agent holds, its other keys, and then the Host's own that
// it does not hold. The agent's others come last where nobody named an agent: the
// machine may let try no more keys than these.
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

// agentKeys returns the keys of the agent, where it is to be asked. As with ssh, a missing
// agent is an error only where the Host demands one.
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
		return nil, nil //nolint:nilerr // the other keys are tried
	}
	return held, nil
}

// agentSocket returns the path of the agent's socket; "" where there is none.
func (h Host) agentSocket() string {
	switch h.AgentSocket {
	case "", "SSH_AUTH_SOCK":
		return os.Getenv("SSH_AUTH_SOCK")
	case "none":
		return ""
	}
	return h.AgentSocket
}

// addOwn adds the Host's own keys that the agent does not hold, and after them the
// certificates. An unusable key is an error where it is needed, or where there is no other.
func (c *credentials) addConfigured(signers []ssh.Signer, configured []identity) ([]ssh.Signer, error) {
	var unusable error
	c.unusable = nil
	for _, id := range configured {
		switch {
		case holds(signers, id.public): // the agent signs with it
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

// certified signs with a certificate, by whichever signer has its key; nil is none.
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

// partition tells the agent's keys that are among the Host's own from others.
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

// close lets the agent go; signers of the agent work until then.
func (c *credentials) close() {
	if c.agent != nil {
		_ = c.agent.Close()
	}
}

func (c *credentials) openAgent(ctx context.Context, socket string) ([]ssh.Signer, error) {
	if socket == "" {
		return nil, errors.New("agent is set, but SSH_AUTH_SOCK is not: start one with `eval $(ssh-agent)` and `ssh-add`")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, fmt.Errorf("SSH agent: %w; start one with `eval $(ssh-agent)` and `ssh-add`", err)
	}
	// An agent may ask its person to confirm: it gets as long as a handshake.
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout))
	signers, err := agent.NewClient(conn).Signers()
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("SSH agent: %w", err)
	}
	c.agent = conn
	return signers, nil
}

// answerWith answers each hidden question of keyboard-interactive with the
// password. A question that is echoed asks for something else, a user name or
// a token, and must not be told a password.
func answerWith(password string) ssh.KeyboardInteractiveChallenge {
	return func(_, _ string, questions []string, echos []bool) ([]string, error) {
		answers := make([]string, len(questions))
		for i := range questions {
			if echos[i] {
				return nil, errors.New("the machine asks for more than a password")
			}
			answers[i] = password
		}
		return answers, nil
	}
}

// spoken is the number of lines of a standard error that a message holds.
const maxStderrLines = 5

// trace matches lines of stack traces: Java's "at kafka.Kafka.main(Kafka.scala)"
// and "... 12 more"; Go's "goroutine 1 [running]:", a call and its place. A call
// is one only where it follows another line of a trace.
var (
	trace = regexp.MustCompile(`^(at .+\(.*\)|\.\.\. \d+ (more|common frames omitted)|goroutine \d+ \[.*\]:|created by .+|\S+\.go:\d+( \+0x[0-9a-f]+)?)$`)
	call  = regexp.MustCompile(`^[\w./*()-]+\(.*\)$`)
)

// manager matches what systemd says in a unit's journal: that it failed, which
// is known by then.
var systemdMessage = regexp.MustCompile(`^(\S+\.service: |Start(ed|ing) |Stopp(ed|ing) |Failed to start )`)

// Matters returns the lines of a standard error that a person needs to see, the
// last of them, joined by "; ": no stack traces, and what a service manager says
// about a failure only where nothing else is said. Each is Plain; it is empty where
// nothing is.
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
