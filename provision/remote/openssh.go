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
)

const (
	// sshAnswer bounds one question to the ssh client. It takes milliseconds, and
	// as long as what "Match exec" of the person's own file runs.
	sshTimeout = 15 * time.Second
	// nobody is the user in a last block that weir adds to the configuration. ssh returns
	// it where the file names no user: its answer does not tell a user that is named from
	// the one who runs it.
	sentinelUser = "weir-names-nobody"
)

// openssh asks OpenSSH's client what a configuration file says of hosts.
type openssh struct {
	program, file string
	text          []byte // of the file

	mu       sync.Mutex
	cache    map[destination]settings
	defaults settings
}

// destination names a host as one types it after ssh; user is empty where only the file names one.
type destination struct{ user, alias string }

// settings are keywords, in small letters, with their values, as ssh -G prints them.
type settings map[string][]string

// get is the first value; "" where there is none, or "none".
func (s settings) get(keyword string) string {
	values := s[strings.ToLower(keyword)]
	if len(values) == 0 || strings.EqualFold(values[0], "none") {
		return ""
	}
	return values[0]
}

// findOpenSSH returns nil where the client is not installed.
func findOpenSSH(file string, text []byte) *openssh {
	program, err := exec.LookPath("ssh")
	if err != nil {
		return nil
	}
	return &openssh{program: program, file: file, text: text, cache: make(map[destination]settings)}
}

// ask returns what the file says of a host, without what ssh has by itself.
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

// run asks about a copy that names the user last, as the first value counts. To
// include the file would not do: ssh then minds who else may write it.
func (o *openssh) run(text []byte, to destination) (settings, error) {
	dir, err := os.MkdirTemp("", "weir-ssh-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it holds no secret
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
	//nolint:gosec // a person's own file and host; "--" ends the options
	command := exec.CommandContext(ctx, o.program, append(arguments, "--", to.alias)...)
	command.WaitDelay = time.Second
	resolved, err := command.Output()
	if err != nil {
		return nil, configError(err, strings.NewReplacer(configPath, o.file))
	}
	return parseSettings(resolved), nil
}

// refusal returns ssh's reason for rejecting a file: "line 3: Bad port".
func configError(err error, names *strings.Replacer) error {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || len(bytes.TrimSpace(exit.Stderr)) == 0 {
		return fmt.Errorf("ssh -G: %w", err)
	}
	first, _, _ := strings.Cut(strings.TrimSpace(string(exit.Stderr)), "\n")
	return fmt.Errorf("ssh does not take it: %s", Plain(names.Replace(strings.TrimSpace(first))))
}

func parseSettings(text []byte) settings {
	s := make(settings)
	for line := range strings.Lines(string(text)) {
		keyword, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		s[keyword] = append(s[keyword], value)
	}
	return s
}

// followedFiles are keywords that are followed where the ssh client is asked.
var followedFiles = []string{"CertificateFile", "GlobalKnownHostsFile"}

// knownHostsFiles are all files that ssh would look into, those that are there.
func (r *resolver) knownHostsFiles(h *Host) error {
	if h.HostKey != "" || h.KnownHosts != "" || h.InsecureIgnoreHostKey {
		return nil
	}
	users, systems := splitFiles(r.resolved.get("UserKnownHostsFile")), splitFiles(r.resolved.get("GlobalKnownHostsFile"))
	if len(users) == 0 && len(systems) == 0 {
		return nil // the usual ones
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

// found are the files that are there; where none is, the first, so that what needs
// it says which file is missing.
func existingOrFirst(files []string) []string {
	there := slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !exists(file) && !exists(file+".pub") })
	if len(there) == 0 && len(files) > 0 {
		return files[:1]
	}
	return there
}

// splitFiles takes a list apart that ssh -G prints without its quotes: a word that
// begins no path belongs to the one before.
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

// identityFiles are all keys and certificates that the file names. Where it names
// none, identity takes a usual one, which stands for the others.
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
