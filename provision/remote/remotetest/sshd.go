package remotetest

import (
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
)

// Config configures a Server. The zero value is a well-behaved server that accepts root with a generated key.
type Config struct {
	// Name is the machine name. It defaults to "machine".
	Name string
	// Address is the address to listen on. It defaults to 127.0.0.1. Any other address gives access to everyone
	// who can reach it and has a key.
	Address string
	// Listener replaces the TCP listener at Address. In a synctest bubble, the server must run a Fault instead of
	// real commands.
	Listener *Listener
	// User is the user that may log in. It defaults to root. Commands always run as the current user.
	User string
	// HostKeys are the server's host keys. If empty, an ed25519 key is generated.
	HostKeys []ssh.Signer
	// AuthorizedKeys are accepted in addition to the generated client key.
	AuthorizedKeys []ssh.PublicKey
	// Password enables "password" authentication, or "keyboard-interactive" if Interactive is set. It disables
	// public key authentication.
	Password    string
	Interactive bool
	// RejectionDelay is the delay before the "password" method rejects a wrong password.
	RejectionDelay time.Duration
	// Env is added to the environment of commands, for example "PATH=..." to select a fake sudo.
	Env []string
	// Startup is shell code that runs before each command, like ~/.bashrc.
	Startup string
	// HandshakeDelay is the delay before the server starts the SSH handshake.
	HandshakeDelay time.Duration
	// Delay is the delay before each command starts.
	Delay time.Duration
	// MaxSessions limits the concurrent sessions per connection. It defaults to 10, as in sshd.
	MaxSessions int
	// NoForwarding disables TCP forwarding.
	NoForwarding bool
	// Unresponsive makes the server accept connections but never respond.
	Unresponsive bool
}

// Server is a running SSH server.
type Server struct {
	config   Config
	listener net.Listener
	ssh      *ssh.ServerConfig
	key      string        // generated client key in PEM format
	closing  chan struct{} // closed by Close

	mu      sync.Mutex
	conns   map[*gatedConn]bool
	dialled int
	trick   Fault
	log     []string
	serving sync.WaitGroup
}

// Start starts a Server that is closed when the test ends.
func Start(t testing.TB, config Config) *Server {
	t.Helper()
	s, err := Listen(config)
	if err != nil {
		t.Fatalf("start sshd: %v", err)
	}
	t.Cleanup(s.Close)
	return s
}

// Dial returns a client for s that is closed when the test ends.
func Dial(t testing.TB, s *Server, opts ...remote.Option) *remote.Client {
	t.Helper()
	if s.config.Listener != nil {
		opts = append(opts, remote.WithDialer(s.config.Listener))
	}
	client, err := remote.Dial(t.Context(), s.Host(), opts...)
	if err != nil {
		t.Fatalf("dial %s: %v", s.Host().Name, err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// Listen starts a Server on a free port. The caller must close it.
func Listen(config Config) (*Server, error) {
	config, key, err := config.complete()
	if err != nil {
		return nil, err
	}
	s := &Server{config: config, key: key, ssh: config.server(), conns: make(map[*gatedConn]bool), closing: make(chan struct{})}
	if config.Listener != nil {
		s.listener = config.Listener
	} else if s.listener, err = net.Listen("tcp", net.JoinHostPort(config.Address, "0")); err != nil {
		return nil, err
	}
	s.serving.Go(s.accept)
	return s, nil
}

// Host returns a remote.Host with the server's address, host keys and credentials.
func (s *Server) Host() remote.Host {
	host, port, _ := net.SplitHostPort(s.listener.Addr().String())
	number, _ := strconv.Atoi(port)
	h := remote.Host{
		Name: s.config.Name, Address: host, Port: number,
		User: s.config.User, HostKey: AuthorizedKeys(s.config.HostKeys...),
	}
	if s.config.Password != "" {
		h.Password = s.config.Password
	} else {
		h.PrivateKey = s.key
	}
	return h
}

// Close stops the server, its connections and their commands, and waits for them to finish. It must be called
// only once.
func (s *Server) Close() {
	close(s.closing)
	_ = s.listener.Close()
	s.DropConnections()
	s.serving.Wait()
}

// DropConnections drops all open connections, simulating a machine that loses power and comes back immediately.
func (s *Server) DropConnections() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for conn := range s.conns {
		_ = conn.Close()
	}
}

// Pause blocks traffic in both directions on all open connections without closing them, simulating a hung
// machine. The returned function resumes them.
func (s *Server) Pause() (resume func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var resumes []func()
	for conn := range s.conns {
		resumes = append(resumes, conn.pause())
	}
	return func() {
		for _, resume := range resumes {
			resume()
		}
	}
}

// InjectFault makes new sessions run trick instead of their command. Passing nil restores normal behavior.
func (s *Server) InjectFault(trick Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trick = trick
}

// Commands returns the command lines of all sessions so far, oldest first.
func (s *Server) Commands() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string(nil), s.log...)
}

// Dialled returns the number of TCP connections accepted so far.
func (s *Server) Dialled() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dialled
}
