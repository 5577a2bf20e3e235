package testenv

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"
	"golang.org/x/crypto/ssh"
)

// File names in a keys directory. The private keys are the source of truth. All other files are regenerated
// from the private keys and addresses, so a run that is killed between two writes needs no repair.
const (
	clientKeyFile  = "id_ed25519"
	hostKeyFile    = "ssh_host_ed25519_key"
	addressFile    = "address"
	machinesDir    = "machines"
	knownHostsFile = "known_hosts"
	sshConfigFile  = "ssh_config"
)

// Client returns the paths of the private key and known_hosts file needed to log in to the stack's machines as
// root.
func (s Spec) Client() (privateKey, knownHosts string) {
	return filepath.Join(s.KeysDir, clientKeyFile), filepath.Join(s.KeysDir, knownHostsFile)
}

// keyPair is an Ed25519 key pair in OpenSSH format.
type keyPair struct {
	signer     ssh.Signer
	private    []byte // PEM-encoded
	authorized []byte // public key as an authorized_keys line
}

// keys holds the client and host key pairs that a machine and its clients use to authenticate each other.
type keys struct {
	client, host keyPair
}

// prepareKeys generates any missing keys and updates known_hosts and ssh_config. The caller must hold the stack
// lock.
func prepareKeys(s Spec, netCfg netConfig) (keys, error) {
	dir := filepath.Join(s.KeysDir, machinesDir, s.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return keys{}, fmt.Errorf("keys of machine %s: %w", s.Name, err)
	}
	client, err := ensureKey(filepath.Join(s.KeysDir, clientKeyFile), "weir-"+s.Stack)
	if err != nil {
		return keys{}, fmt.Errorf("client key of stack %s: %w", s.Stack, err)
	}
	host, err := ensureKey(filepath.Join(dir, hostKeyFile), s.Name)
	if err != nil {
		return keys{}, fmt.Errorf("host key of machine %s: %w", s.Name, err)
	}
	err = writeFile(filepath.Join(dir, addressFile), []byte(netCfg.address.String()+"\n"), 0o644)
	if err == nil {
		err = writeClientConfig(s.KeysDir)
	}
	if err != nil {
		return keys{}, fmt.Errorf("keys directory of stack %s: %w", s.Stack, err)
	}
	return keys{client, host}, nil
}

// ensureKey loads the private key at path, generating it if necessary, and writes the matching .pub file.
func ensureKey(path, comment string) (keyPair, error) {
	private, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		private, err = newKey(comment)
		if err == nil {
			err = writeFile(path, private, 0o600)
		}
	}
	if err != nil {
		return keyPair{}, err
	}
	signer, err := ssh.ParsePrivateKey(private)
	if err != nil {
		return keyPair{}, fmt.Errorf("%s: %w: remove the file to have a new key made", path, err)
	}
	public := bytes.TrimSpace(ssh.MarshalAuthorizedKey(signer.PublicKey()))
	public = append(public, " "+comment+"\n"...)
	return keyPair{signer, private, public}, writeFile(path+".pub", public, 0o644)
}

func newKey(comment string) ([]byte, error) {
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	block, err := ssh.MarshalPrivateKey(key, comment)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(block), nil
}

// writeClientConfig writes known_hosts and ssh_config for all machines in dir, sorted by name.
func writeClientConfig(dir string) error {
	absolute, err := filepath.Abs(dir) // ssh may be run from any directory
	if err != nil {
		return err
	}
	machines, err := os.ReadDir(filepath.Join(dir, machinesDir))
	if err != nil {
		return err
	}
	var known, config strings.Builder
	fmt.Fprintf(&config, "# Written by weir: ssh -F %s MACHINE\n", filepath.Join(absolute, sshConfigFile))
	for _, m := range machines {
		at := filepath.Join(dir, machinesDir, m.Name())
		address, err := os.ReadFile(filepath.Join(at, addressFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue // unlisted, or left incomplete by a killed run; the next Ensure completes it
		}
		if err != nil {
			return err
		}
		key, err := os.ReadFile(filepath.Join(at, hostKeyFile+".pub"))
		if err != nil {
			return err
		}
		ip := strings.TrimSpace(string(address))
		fmt.Fprintf(&known, "%s,%s %s\n", m.Name(), ip, withoutComment(key))
		fmt.Fprintf(&config, "Host %s\n    HostName %s\n    HostKeyAlias %[1]s\n", m.Name(), ip)
	}
	fmt.Fprintf(&config, "Host *\n    User root\n    IdentityFile %q\n    IdentitiesOnly yes\n    UserKnownHostsFile %q\n    StrictHostKeyChecking yes\n",
		filepath.Join(absolute, clientKeyFile), filepath.Join(absolute, knownHostsFile))
	if err := writeFile(filepath.Join(dir, knownHostsFile), []byte(known.String()), 0o644); err != nil {
		return err
	}
	return writeFile(filepath.Join(dir, sshConfigFile), []byte(config.String()), 0o644)
}

// Unlist deletes a removed machine's entries from known_hosts and ssh_config. Its keys are kept, and the
// entries return if the machine is recreated. A machine with the same name but a different address stays
// listed.
func Unlist(ctx context.Context, s Spec) error {
	release, err := lock(ctx, "stack-"+s.Stack)
	if err != nil {
		return err
	}
	defer release()
	file := filepath.Join(s.KeysDir, machinesDir, s.Name, addressFile)
	address, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || err == nil && strings.TrimSpace(string(address)) != s.Address {
		return nil
	}
	if err == nil {
		err = os.Remove(file)
	}
	if err == nil {
		err = writeClientConfig(s.KeysDir)
	}
	if err != nil {
		return fmt.Errorf("keys directory of stack %s: %w", s.Stack, err)
	}
	return nil
}

func withoutComment(authorized []byte) string {
	return strings.Join(strings.Fields(string(authorized))[:2], " ")
}

// writeFile writes a file atomically. If the contents are unchanged, it only sets the mode.
func writeFile(path string, data []byte, mode fs.FileMode) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, data) {
		return os.Chmod(path, mode)
	}
	return renameio.WriteFile(path, data, mode, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(path)))
}
