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
	// sentinelUser is set in a final block that weir appends to the configuration, so ssh returns it if the
	// file sets no user. Without it, a configured user could not be distinguished from the default, which is
	// the local user.
	sentinelUser = "weir-names-nobody"
)

// openssh resolves host settings from a configuration file by running the OpenSSH client.
type openssh struct {
	program, file string
	text          []byte // content of file

	mu       sync.Mutex
	cache    map[destination]settings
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

// findOpenSSH returns nil if the ssh client is not installed.
func findOpenSSH(file string, text []byte) *openssh {
	program, err := exec.LookPath("ssh")
	if err != nil {
		return nil
	}
	return &openssh{program: program, file: file, text: text, cache: make(map[destination]settings)}
}

// query returns the file's settings for a host, excluding ssh's built-in defaults.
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
		if keyword != "hostname" && slices.Equal(values, o.defaults[keyword]) {
			delete(resolved, keyword)
		}
	}
	o.cache[to] = resolved
	return resolved, nil
}

// run runs ssh -G on a copy of the configuration with sentinelUser appended, which works because the first
// value of a keyword wins. It copies the file instead of including it, because ssh enforces write permissions
// on included files.
func (o *openssh) run(text []byte, to destination) (settings, error) {
	dir, err := os.MkdirTemp("", "weir-ssh-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) // contains no secrets
	configPath := filepath.Join(dir, "config")
	if err := os.WriteFile(configPath, append(slices.Clone(text), "\nMatch all\nUser "+sentinelUser+"\n"...), 0o600); err != nil {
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

// followedFiles are the keywords that are supported only if the ssh client is available.
var followedFiles = []string{"CertificateFile", "GlobalKnownHostsFile"}

// knownHostsFiles sets h.KnownHosts to the existing files that ssh would search.
func (r *resolver) knownHostsFiles(h *Host) error {
	if h.HostKey != "" || h.KnownHosts != "" || h.InsecureIgnoreHostKey {
		return nil
	}
	users, systems := splitFiles(r.resolved.get("UserKnownHostsFile")), splitFiles(r.resolved.get("GlobalKnownHostsFile"))
	if len(users) == 0 && len(systems) == 0 {
		return nil // use the defaults
	}
	if len(users) == 0 {
		users = []string{"~/.ssh/known_hosts"}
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

// identityFiles sets h.PrivateKeyFile to all keys and certificates in the configuration. If there are none,
// identity picks a default key, which implies the other default keys.
func (r *resolver) identityFiles(h *Host) error {
	if strings.EqualFold(strings.Join(r.resolved["identityagent"], ""), "none") && !h.Agent && h.AgentSocket == "" {
		h.AgentSocket = "none"
	}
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
	files, err := r.expandAll(named, *h)
	h.PrivateKeyFile = strings.Join(existingOrFirst(files), "\n")
	return err
}
