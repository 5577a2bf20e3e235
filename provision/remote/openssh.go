package remote

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/internal/terminal"
)

const (
	// sshTimeout limits one run of ssh -G. A run normally takes milliseconds, plus the time of any "Match exec"
	// commands in the user's configuration.
	sshTimeout = 15 * time.Second
	// sentinelUser is the user that [openssh.namesUser] offers to ssh as a last resort.
	sentinelUser = "weir-names-nobody"
)

// openssh resolves host settings from a configuration file by running the OpenSSH client.
type openssh struct {
	program, file string
	text          []byte // content of file

	mu       sync.Mutex
	cache    map[destination]settings
	named    map[string]bool // results of namesUser
	defaults settings
}

// destination is a host as given on the ssh command line. user is empty if it is left to the configuration
// file.
type destination struct{ user, alias string }

// settings maps lowercase keywords to their values, as printed by ssh -G.
type settings map[string][]string

// get returns the first value of keyword, or "" if it is unset or "none".
func (s settings) get(keyword string) string {
	values := s[strings.ToLower(keyword)]
	if len(values) == 0 || strings.EqualFold(values[0], "none") {
		return ""
	}
	return values[0]
}

func findOpenSSH(file string, text []byte) (*openssh, error) {
	program, err := exec.LookPath("ssh")
	if err != nil {
		return nil, fmt.Errorf("the OpenSSH client is required to read %s; install the package openssh-client "+
			"(openssh-clients on Red Hat): %w", file, err)
	}
	return &openssh{
		program: program, file: file, text: text, cache: make(map[destination]settings), named: make(map[string]bool),
	}, nil
}

// query returns the file's settings for a host, excluding ssh's built-in defaults other than the host name
// and the user.
func (o *openssh) query(to destination) (settings, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if resolved, ok := o.cache[to]; ok {
		return resolved, nil
	}
	if o.defaults == nil {
		defaults, err := o.run(nil, destination{alias: "defaults"})
		if err != nil {
			return nil, err
		}
		o.defaults = defaults
	}
	resolved, err := o.run(o.text, to)
	if err != nil {
		return nil, err
	}
	for keyword, values := range resolved {
		if keyword != "hostname" && keyword != "user" && slices.Equal(values, o.defaults[keyword]) {
			delete(resolved, keyword)
		}
	}
	o.cache[to] = resolved
	return resolved, nil
}

// namesUser reports whether the file sets a User for the alias. ssh -G prints the local user if it does not, so that
// result needs a second run, with a block that sets another user. The block is final, because ssh reads the file again
// for "Match final" and CanonicalizeHostname, and the first value of a keyword wins. That forces the second pass, which
// can change other settings, so the second run serves only this purpose.
func (o *openssh) namesUser(alias string) (bool, error) {
	to := destination{alias: alias}
	resolved, err := o.query(to)
	if err != nil {
		return false, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if resolved.get("User") != o.defaults.get("User") {
		return true, nil
	}
	if named, ok := o.named[alias]; ok {
		return named, nil
	}
	probed, err := o.run(slices.Concat(o.text, []byte("\nMatch final all\nUser "+sentinelUser+"\n")), to)
	if err != nil {
		return false, err
	}
	o.named[alias] = probed.get("User") == resolved.get("User")
	return o.named[alias], nil
}

// run runs ssh -G on a configuration.
func (o *openssh) run(text []byte, to destination) (settings, error) {
	dir, err := os.MkdirTemp("", "weir-ssh-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) // contains no secrets
	configPath := filepath.Join(dir, "config")
	if err := os.WriteFile(configPath, text, 0o600); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), sshTimeout)
	defer cancel()
	arguments := []string{"-G", "-T", "-F", configPath}
	if to.user != "" {
		arguments = append(arguments, "-l", to.user)
	}
	// The file and host come from the user, and "--" ends the options.
	command := exec.CommandContext(ctx, o.program, append(arguments, "--", to.alias)...)
	command.WaitDelay = time.Second
	terminal.ShareOrDetach(command) // a "Match exec" command may prompt
	resolved, err := command.Output()
	if err != nil {
		return nil, configError(err, strings.NewReplacer(configPath, o.file))
	}
	return parseSettings(resolved), nil
}

// configError returns the reason why ssh rejected a file, such as "line 3: Bad port".
func configError(err error, names *strings.Replacer) error {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || len(bytes.TrimSpace(exit.Stderr)) == 0 {
		return fmt.Errorf("ssh -G: %w", err)
	}
	first, _, _ := strings.Cut(strings.TrimSpace(string(exit.Stderr)), "\n")
	return fmt.Errorf("ssh rejected the configuration: %s", Plain(names.Replace(strings.TrimSpace(first))))
}

func parseSettings(text []byte) settings {
	s := make(settings)
	for line := range strings.Lines(string(text)) {
		keyword, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		s[keyword] = append(s[keyword], value)
	}
	return s
}

// knownHostsFiles sets h.KnownHosts to the existing files that ssh would search.
func (r *resolver) knownHostsFiles(h *Host) error {
	if h.HostKey != "" || h.KnownHosts != "" || h.InsecureIgnoreHostKey {
		return nil
	}
	users, systems := splitFiles(r.resolved.get("UserKnownHostsFile")), splitFiles(r.resolved.get("GlobalKnownHostsFile"))
	if len(users) == 0 {
		users = []string{"~/.ssh/known_hosts"} // which implies known_hosts2
	}
	files, err := r.expandAll(append(users, systems...), *h)
	h.KnownHosts = strings.Join(existingOrFirst(files), "\n")
	return err
}

func (r *resolver) expandAll(files []string, h Host) (paths []string, err error) {
	for _, file := range files {
		path, err := r.expand(file, h)
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// existingOrFirst returns the files that exist. If none does, it returns the first one, so that a later error
// names the missing file.
func existingOrFirst(files []string) []string {
	there := slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !exists(file) && !exists(file+".pub") })
	if len(there) == 0 && len(files) > 0 {
		return files[:1]
	}
	return there
}

// splitFiles splits a list of paths that ssh -G prints without quotes. A word that does not look like the start
// of a path is appended to the previous one.
func splitFiles(list string) (files []string) {
	for _, word := range strings.Split(list, " ") {
		switch {
		case len(files) == 0 && word == "":
		case len(files) == 0 || word != "" && strings.ContainsAny(word[:1], "/~%$"):
			files = append(files, word)
		default:
			files[len(files)-1] += " " + word
		}
	}
	return files
}

// identityFiles sets h.PrivateKeyFile to all keys and certificates in the configuration. If there are none, it picks
// a default key, which implies the other default keys.
func (r *resolver) identityFiles(h *Host) error {
	if h.PrivateKey != "" || h.PrivateKeyFile != "" {
		return nil
	}
	keys, certificates := r.resolved["identityfile"], r.resolved["certificatefile"]
	if len(keys) == 0 && len(certificates) > 0 {
		for _, name := range defaultKeys {
			keys = append(keys, "~/.ssh/"+name)
		}
	}
	named := slices.DeleteFunc(slices.Concat(keys, certificates), func(file string) bool { return strings.EqualFold(file, "none") })
	if len(named) == 0 {
		return r.defaultKey(h)
	}
	files, err := r.expandAll(named, *h)
	h.PrivateKeyFile = strings.Join(existingOrFirst(files), "\n")
	return err
}

// defaultKey sets h.PrivateKeyFile to a default key, unless the stack file has other credentials.
func (r *resolver) defaultKey(h *Host) error {
	if h.Agent || h.Password != "" {
		return nil
	}
	files, err := r.expandAll([]string{"~/.ssh/id_ed25519", "~/.ssh/id_ecdsa", "~/.ssh/id_rsa"}, *h)
	if err != nil {
		return err
	}
	key := existingOrFirst(files)[0]
	hasAgent := h.AgentSocket != "" && h.AgentSocket != "none"
	if exists(key) || !hasAgent {
		h.PrivateKeyFile = key
	}
	return nil
}
