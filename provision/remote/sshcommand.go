package remote

import (
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// SSHCommand returns the OpenSSH command line that runs a command on the machine as root, or logs in
// if command is empty. It authenticates and verifies host keys as weir does, at every jump host too.
// ssh prompts for secrets that are not in a file.
func (h Host) SSHCommand(command string) string {
	line := QuoteAll(h.published().sshArgs(0)...)
	if command == "" {
		return line
	}
	if h.user() != defaultUser {
		command = "sudo sh -c " + Quote(command)
	}
	return line + " " + Quote(command)
}

// sshArgs returns the command that connects to the host, which is depth hops before the machine.
func (h Host) sshArgs(depth int, extra ...string) []string {
	args := slices.Concat([]string{"ssh"}, h.sshOptions())
	if h.port() != (Host{}).port() {
		args = append(args, "-p", h.port())
	}
	switch {
	case h.ProxyAlias != "":
		return slices.Concat(args, extra, []string{h.user() + "@" + h.ProxyAlias})
	case h.Jump == nil || depth >= maxJumps:
	case !h.jumpsNeedOptions():
		args = append(args, "-J", h.JumpOption())
	default: // ssh does not apply command-line options to the hosts of -J
		args = append(args, "-o", proxyOption(h.Jump.sshArgs(depth+1, "-W", h.hostport())))
	}
	return slices.Concat(args, extra, []string{h.user() + "@" + h.bareAddress()})
}

// proxyOption quotes a command for ssh, which expands % and then passes it to a shell. ssh rejects
// a quoted backslash before a quote, which nested calls of Quote would produce.
func proxyOption(args []string) string {
	return "ProxyCommand=" + strings.NewReplacer(`'\''`, `'"'"'`, "%", "%%").Replace(QuoteAll(args...))
}

func (h Host) jumpsNeedOptions() bool {
	for j, depth := h.Jump, 0; j != nil && depth < maxJumps; j, depth = j.Jump, depth+1 {
		if j.ProxyAlias != "" || len(j.sshOptions()) > 0 {
			return true
		}
	}
	return false
}

// sshOptions returns the options that select the ProxyCommand, the client's keys and the host's expected keys.
func (h Host) sshOptions() (options []string) {
	if file := h.sshConfigFile(); h.ProxyAlias != "" && file != "" {
		options = append(options, "-F", file)
	}
	for _, key := range Paths(h.PrivateKeyFile) {
		if strings.HasSuffix(key, "-cert.pub") {
			options = append(options, "-o", "CertificateFile="+optionWords([]string{key}))
		} else {
			options = append(options, "-i", key)
		}
	}
	if pinned, err := parsePinned(h.HostKey); err == nil {
		// Pinned keys are in no file, so a command prints them (OpenSSH 8.5). As in weir, they take
		// precedence over the user's known_hosts.
		var lines strings.Builder
		for _, key := range pinned {
			lines.WriteString("* " + strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))) + `\n`)
		}
		return append(options, "-o", "UserKnownHostsFile=/dev/null", "-o", `KnownHostsCommand=/usr/bin/printf "`+lines.String()+`"`)
	}
	if known := Paths(h.KnownHosts); len(known) > 0 {
		options = append(options, "-o", "UserKnownHostsFile="+optionWords(known))
	}
	if h.HostKeyAlias != "" {
		options = append(options, "-o", "HostKeyAlias="+h.HostKeyAlias)
	}
	return options
}

// optionWords formats a list as the value of an ssh -o option, quoting words that contain whitespace.
func optionWords(words []string) string {
	quoted := slices.Clone(words)
	for i, w := range quoted {
		if strings.ContainsAny(w, " \t") {
			quoted[i] = `"` + w + `"`
		}
	}
	return strings.Join(quoted, " ")
}
