package model

import (
	"encoding/base64"
	"fmt"
	"path"
	"strings"
	"time"

	"weir/provision/kafka"
	weirmachine "weir/provision/machine"
)

// booted is when every machine booted, shortly before a synctest bubble's clock starts.
var booted = time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC)

// observe describes the whole machine, because weir ignores entries that it has not asked for.
func (s script) observe() {
	m, now := s.machine, time.Now()
	s.row("@facts\nID\tdebian\nVERSION_ID\t12\nmemory\t16777216\narch\tx86_64\nsystemd\tyes\npackages\tapt-get")
	s.row("clock", now.Unix())
	s.row("uptime", int(now.Sub(booted).Seconds()))
	s.row("@java\njava\t/usr/bin/java\t17.0.15")
	s.row("@users")
	for _, name := range m.users {
		s.row(name + ":x")
	}
	s.row("@manifests")
	for name, f := range m.files {
		if path.Dir(name) == weirmachine.ManifestDir {
			s.row(name + "\n\t" + strings.ReplaceAll(strings.TrimSuffix(f.content, "\n"), "\n", "\n\t"))
		}
	}
	s.observeFiles()
	s.observeUnits()
	s.observeServers()
	if m.defect == ChangedTrust {
		s.row("@check 0 " + kafka.Unit)
		s.row(kafka.Unit, now.Unix(), 0, 0, 0, 1, "", "", "", 0)
	}
	s.row("@mounts")
	s.printMounts()
	s.row("@end")
}

func (s script) observeFiles() {
	var releases []string
	var changed []string
	for line := range strings.Lines(s.text) {
		if args, ok := strings.CutPrefix(line, "release "); ok {
			releases = append(releases, words(args)[0])
		} else if args, ok := strings.CutPrefix(line, "body "); ok {
			if want := words(args); s.machine.files[want[0]] != nil && s.machine.files[want[0]].sum != want[1] {
				changed = append(changed, want[0])
			}
		}
	}
	s.row("@stat")
	for name, f := range s.machine.files {
		s.row(name, f.kind, f.mode, f.owner, f.group, len(f.content), f.modified.Unix())
	}
	for name := range s.machine.dirs {
		s.row(name+"/meta.properties", regularFile, "644", "root", "root", 1, booted.Unix())
	}
	s.row("@links")
	for name, f := range s.machine.files {
		if f.kind == symlink {
			s.row(name, f.content)
		}
	}
	s.row("@contents")
	for _, name := range changed {
		s.row(name, base64.StdEncoding.EncodeToString([]byte(s.machine.read(name))))
	}
	s.row("@sums")
	for name, f := range s.machine.files {
		if f.kind == regularFile {
			s.row(f.sum + "  " + name)
		}
	}
	for _, dir := range releases { // every release is already on every machine
		s.row(releaseDigest(versionOf(dir)) + "  " + dir + "/SHA256SUMS")
	}
	s.row("@releases")
	for _, dir := range releases {
		s.row(dir, "")
	}
}

// digests caches the result of releaseDigest.
var digests = newCache[string, string]()

func releaseDigest(version string) string {
	return digests.get(version, func() string {
		lock, _ := kafka.Release(version) // weir reports the release as missing if this fails
		sum, _ := lock.Digest()
		return sum
	})
}

func (s script) observeUnits() {
	s.row("@services")
	_, asked, _ := strings.Cut(s.text, "shown=$(systemctl show ")
	for _, name := range words(asked) {
		if strings.HasPrefix(name, "weir-") {
			s.machine.unit(name)
		}
	}
	for name, u := range s.machine.units {
		load, enabled := "not-found", "disabled"
		if s.machine.files[unitDir+name] != nil {
			load = "loaded"
		}
		if u.enabled {
			enabled = "enabled"
		}
		active, sub := u.subState()
		pid := u.pid
		if sub != "running" {
			pid = 0
		}
		fmt.Fprintf(s.out, "Id=%s\nLoadState=%s\nActiveState=%s\nSubState=%s\nUnitFileState=%s\nMainPID=%d\nNRestarts=%d\nStatusText=%s\n\n", name, load, active, sub, enabled, pid, u.restarts, u.statusText())
	}
	s.row("@processes")
	for _, u := range s.machine.units {
		s.row(u.pid, u.stat())
	}
	s.row("@pending")
	for name, u := range s.machine.units {
		if u.restartPending {
			s.row(name, "yes")
		}
	}
	s.row("@listeners")
	for _, u := range s.machine.units {
		for i := 0; u.node != nil && u.node.ready && i < len(u.node.listeners); i++ {
			fmt.Fprintf(s.out, "LISTEN 0 50 %s *:* users:((\"java\",pid=%d,fd=1))\n", u.node.listeners[i].address(), u.pid)
		}
	}
}

// stat returns the fields of /proc/PID/stat between the name and the start time.
func (u *unit) stat() string {
	return strings.Repeat("0 ", 19) + fmt.Sprint(u.started.Sub(booted).Milliseconds()/10)
}
