package remote

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// SSHConfigVariable is the environment variable that names the OpenSSH configuration for a Host that has a ProxyAlias
// but no SSHConfigFile, such as one from an inventory file.
const SSHConfigVariable = "WEIR_SSH_CONFIG"

// ErrNoSSHConfig means that a machine is reached through a ProxyCommand, but the file that defines it is unknown.
var ErrNoSSHConfig = errors.New("the machine is reached through a ProxyCommand, but no ssh.config is available")

// shellWord matches a value that a shell leaves unchanged, and that a program does not take for an option. It is
// stricter than ssh_valid_hostname and ssh_valid_ruser in OpenSSH, which allow wildcards, and spaces in a user.
var shellWord = regexp.MustCompile(`^[A-Za-z0-9_:][A-Za-z0-9_:.@%+-]*$`)

func checkShellWord(what, value string) error {
	if shellWord.MatchString(value) {
		return nil
	}
	return fmt.Errorf("invalid %s %s for a ProxyCommand: shell metacharacters and a leading hyphen are not allowed",
		what, QuoteText(value))
}

// proxyCommand returns the shell command that connects to h. It is read from the file for each connection.
func (h Host) proxyCommand() (string, error) {
	file := h.sshConfigFile()
	if file == "" {
		return "", ErrNoSSHConfig
	}
	// ssh -G expands the alias and the user in "Match exec" commands.
	if err := checkShellWord("host", h.ProxyAlias); err != nil {
		return "", err
	}
	if err := checkShellWord("user", h.user()); err != nil {
		return "", err
	}
	config, err := ReadSSHConfig(file, "")
	if err != nil {
		return "", fmt.Errorf("read the ProxyCommand: %w", err)
	}
	resolved, err := config.client.run(config.client.text, destination{h.user(), h.ProxyAlias})
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	command := resolved.get("ProxyCommand")
	if command == "" {
		return "", fmt.Errorf("%s has no ProxyCommand for host %s", file, h.ProxyAlias)
	}
	return expandProxyCommand(command, h)
}

func (h Host) sshConfigFile() string {
	return cmp.Or(h.SSHConfigFile, os.Getenv(SSHConfigVariable))
}

// expandProxyCommand replaces the same tokens as expand_proxy_command in OpenSSH's sshconnect.c.
func expandProxyCommand(command string, h Host) (string, error) {
	tokens := map[byte]struct{ what, value string }{
		'h': {"host", h.bareAddress()},
		'k': {"host key alias", cmp.Or(h.HostKeyAlias, h.ProxyAlias)},
		'n': {"host", h.ProxyAlias},
		'p': {"port", h.port()},
		'r': {"user", h.user()},
	}
	var expanded strings.Builder
	for {
		before, after, found := strings.Cut(command, "%")
		expanded.WriteString(before)
		if !found {
			return expanded.String(), nil
		}
		if after == "" {
			return "", errors.New("ProxyCommand ends with %; write %% for a percent sign")
		}
		command = after[1:]
		if after[0] == '%' {
			expanded.WriteString("%")
			continue
		}
		token, known := tokens[after[0]]
		if !known {
			return "", fmt.Errorf("ProxyCommand contains the unknown token %q; write %%%% for a percent sign", "%"+after[:1])
		}
		if err := checkShellWord(token.what, token.value); err != nil {
			return "", err
		}
		expanded.WriteString(token.value)
	}
}

// useProxyCommand records that h is reached through command, if weir can run it.
func (r *resolver) useProxyCommand(h *Host, command string) error {
	if command == "-" {
		return errors.New("ProxyCommand - is not supported, because standard input can carry only one connection")
	}
	if strings.EqualFold(r.resolved.get("ProxyUseFdpass"), "yes") {
		return errors.New("ProxyUseFdpass is not supported; use a ProxyCommand that relays its standard input and output")
	}
	if err := checkShellWord("host", r.alias); err != nil {
		return err
	}
	if err := checkShellWord("user", h.user()); err != nil {
		return err
	}
	h.ProxyAlias = r.alias
	_, err := expandProxyCommand(command, *h)
	return err
}

// withProxyOf returns h with the route of current, which has the same address, if either has a ProxyCommand. One
// operator may need the command while another is inside the network.
func (h Host) withProxyOf(current Host) Host {
	if h.ProxyAlias != "" || current.ProxyAlias != "" {
		h.ProxyAlias = current.ProxyAlias
		h.Jump = current.Jump
	}
	return h
}
