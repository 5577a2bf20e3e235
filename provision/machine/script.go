package machine

import (
	"context"
	_ "embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"weir/provision/machine/mount"
	"weir/provision/machine/properties"
	"weir/provision/machine/unit"
	"weir/provision/remote"
)

// AsideDir is the directory to which weir moves unmanaged files that conflict with its own. It is never
// removed.
const AsideDir = "/var/lib/weir/aside"

// newPrefix is the name prefix of a file that is still being written.
const newPrefix = ".weir-new."

// leftBehind is the description of a leftover temporary file.
const leftBehind = "left over from an interrupted run"

// leftover reports whether p is a temporary file from an interrupted run. Such a file can be deleted.
func leftover(p string) bool { return strings.HasPrefix(path.Base(p), newPrefix) }

// DeleteFunction is a shell function that deletes directories.
const DeleteFunction = `delete() { # DIRECTORY... with all that they hold; one at which a disk is mounted, or that is a link, stays, and is empty
  for dir do
    if [ -L "$dir" ] && [ -d "$dir" ]; then find -H "$dir" -mindepth 1 -delete || return 1; continue; fi
    rm -rf -- "$dir" || { left=$(ls -A -- "$dir") && [ -z "$left" ]; } || return 1
  done
}
`

// OneAtATime is shell code that waits for any step still running from another script.
const OneAtATime = `mkdir -p /run/weir # a run that died may have left a step at work, which goes on without its lock
exec 8>>/run/weir/applying
flock --timeout 300 8 || { echo "a step from an earlier run is still running after 5 minutes; to find it, run: fuser -v /run/weir/applying" >&2; exit 1; }
`

//go:embed apply.sh
var applyFunctions string

// applyPrelude defines one shell function per kind of step, and waits for the steps of earlier runs.
var applyPrelude = "aside_dir=" + AsideDir + " new_prefix=" + newPrefix + " unit_dir=" + UnitDir + "\n" +
	applyFunctions + unit.WaitingFunction + DeleteFunction + treeFunction + OneAtATime

// applyScript returns a script that runs the steps by calling the prelude's functions. It prints a progress
// line before and after each step.
func applyScript(steps []Step, sizes map[int]packSize) string {
	var b strings.Builder
	b.WriteString(applyPrelude)
	if slices.ContainsFunc(steps, Step.takesOver) {
		b.WriteString(takeoverFunctions)
	}
	if slices.ContainsFunc(steps, func(s Step) bool { return len(s.mounts) > 0 }) {
		b.WriteString(mount.RecordFunction())
	}
	if slices.ContainsFunc(steps, func(s Step) bool { return s.reserve != nil }) {
		b.WriteString(mount.ReserveFunctions())
	}
	if slices.ContainsFunc(steps, func(s Step) bool { return s.toolOf != "" }) {
		b.WriteString(toolFunctions)
	}
	var u pendingReload
	for i, s := range steps {
		if s.Kind == "service" && (s.Action == Start || s.Action == Restart) {
			b.WriteString(u.command())
			u = pendingReload{}
		}
		fmt.Fprintf(&b, "echo begin %d\n%s\necho done %d\n", i, s.command(steps, i, sizes[i])+mount.RecordCommands(s.mounts), i)
		u.note(s)
	}
	b.WriteString(u.command())
	return b.String()
}

// pendingReload tracks unit files that systemd has not loaded yet. Until it loads them, it reports an enabled
// unit as not enabled.
type pendingReload struct {
	// fresh lists the units whose files were just created.
	fresh []string
	// changed is true if other changes require a full daemon-reload.
	changed bool
}

// command returns the shell command that makes systemd load the pending files.
func (u *pendingReload) command() string {
	switch {
	case u.changed:
		return "systemctl daemon-reload\n"
	case len(u.fresh) > 0:
		return "enabled " + remote.QuoteAll(u.fresh...) + "\n"
	}
	return ""
}

func (u *pendingReload) note(s Step) {
	unit, below := strings.CutPrefix(s.Target, UnitDir+"/")
	switch {
	case s.Kind == "file" && s.Action == Create && below && !strings.Contains(unit, "/"):
		u.fresh = append(u.fresh, unit)
	case s.Action == Enable && slices.Contains(u.fresh, s.Target):
	case s.Action == Enable, strings.HasPrefix(s.Target, "/etc/systemd/"), strings.HasPrefix(s.Target, "/run/systemd/"):
		u.changed = true
	}
}

func (s Step) command(steps []Step, i int, size packSize) string {
	target := remote.Quote(s.Target)
	switch s.Kind {
	case "package":
		if s.pack.Optional {
			return fmt.Sprintf("step=%d\n", i) + s.pack.command(s.manager)
		}
		return s.pack.command(s.manager)
	case "user":
		return "user " + remote.QuoteAll(s.user.Name, s.user.Home)
	case "directory":
		if s.Action == Remove {
			return "rmdir --ignore-fail-on-non-empty -- " + target + " 2>/dev/null || true"
		}
		words := remote.QuoteAll(s.dir.Path, s.dir.Owner, s.dir.Group, octal(s.dir.Mode))
		if s.ownsAll() {
			return "if [ -d " + target + " ]; then hand " + words + "; fi\ndirectory " + words
		}
		return "directory " + words
	case "release":
		return s.releaseCommand(size)
	case "link":
		if s.Action == Remove {
			return "rm -f -- " + target
		}
		return "link " + remote.QuoteAll(s.release.Link(), s.release.Dir())
	case "file":
		if s.Action == Remove {
			return "rm -f -- " + target
		}
		f := s.file
		if s.keepContent {
			return "own " + remote.QuoteAll(f.Path, f.Owner, f.Group, octal(f.Mode))
		}
		words := []string{f.Path, f.Owner, f.Group, octal(f.Mode), fmt.Sprint(size.bytes), Digest(f.Content)}
		if !s.time.IsZero() {
			words = append(words, fmt.Sprint(s.time.Unix()))
		}
		if s.toolOf != "" {
			return "put " + remote.QuoteAll(words...) + "\nfingerprint " + remote.QuoteAll(s.toolOf, path.Base(f.Path))
		}
		return "put " + remote.QuoteAll(words...)
	case "manifest":
		if s.Action == Remove {
			return "rm -f -- " + target
		}
		return "put " + remote.QuoteAll(s.Target, "root", "root", "0644", fmt.Sprint(size.bytes), Digest(s.manifest))
	case "process":
		return s.finishCommand()
	case "data":
		if s.former != nil {
			return s.former.command()
		}
		if s.Action == Change {
			return "hand " + remote.QuoteAll(s.dir.Path, s.dir.Owner, s.dir.Group, octal(s.dir.Mode))
		}
		return "delete " + target
	case reserveKind:
		return s.reserveCommand(i)
	case "sysctl":
		if belowSys(s.sysctl.Key) {
			return "printf '%s\\n' " + remote.Quote(s.sysctl.Value) + " >" + target
		}
		return "sysctl -q -w " + remote.Quote(s.sysctl.Key+"="+s.sysctl.Value)
	case "stranger":
		return s.unmanagedCommand()
	case "mark":
		return "mark " + target
	case "service":
		if s.process != nil {
			return s.finishCommand()
		}
		if s.races {
			return s.service.unlessSkipped(string(Restart) + " " + target)
		}
		return s.service.unlessSkipped(string(s.Action) + " " + target)
	}
	panic("machine: no command for a step of kind " + s.Kind)
}

func octal(mode fs.FileMode) string { return fmt.Sprintf("%04o", uint32(mode)) }

// ShownScript is a script that would be sent to a machine, prepared for display.
type ShownScript struct {
	// Step is the purpose of the script: "lock", "observe", "stage", "try" or "switch".
	Step string `json:"step"`
	// Text is the exact script, with secrets and their digests masked. It runs as root.
	Text string `json:"text"`
	// Payloads are the contents that the script reads from its standard input, in order.
	Payloads []Payload `json:"payloads,omitempty"`
}

// Payload describes content that is sent to a machine after a script.
type Payload struct {
	// Name identifies the content, such as "file /etc/weir/kafka/server.properties" or "release kafka 3.9.2".
	Name  string `json:"name"`
	Bytes int64  `json:"bytes"`
	// SHA256 is the checksum of the content. For a release, it is the checksum of its SHA256SUMS file, which
	// the machine verifies. It is omitted for secrets.
	SHA256 string `json:"sha256,omitempty"`
}

// masked is the placeholder for a secret.
const masked = "[secret]"

// Scripts returns, in order, the scripts that a run would send to the machine to apply the plan. The scripts
// include the sizes of releases, which come from packs.
func Scripts(ctx context.Context, p Plan, holder string, packs Packs) ([]ShownScript, error) {
	scripts := []ShownScript{
		{Step: "lock", Text: lockScript(Claim{Holder: holder, Run: "[random]", Name: p.Machine}, false)},
		{Step: "observe", Text: ObserveScript(p.desired)},
	}
	for _, phase := range []Phase{Stage, Switch} {
		steps := p.In(phase)
		if len(steps) == 0 {
			continue
		}
		s, err := shownApplyScript(ctx, steps, packs)
		if err != nil {
			return nil, fmt.Errorf("machine %s: %w", p.Machine, err)
		}
		s.Step = phase.String()
		scripts = append(scripts, s)
		if text := tryScript(p); phase == Stage && text != "" {
			scripts = append(scripts, ShownScript{Step: "try", Text: properties.WithoutDigests(properties.Masked(text))})
		}
	}
	return scripts, nil
}

// shownApplyScript returns the script that runs the steps of one phase.
func shownApplyScript(ctx context.Context, steps []Step, packs Packs) (ShownScript, error) {
	payload, err := openPayload(ctx, nil, steps, packs)
	if err != nil {
		return ShownScript{}, err
	}
	payload.Close()
	shown := ShownScript{Text: applyScript(steps, payload.sizes)}
	for i, s := range steps {
		size, ok := payload.sizes[i]
		if !ok {
			continue
		}
		p := Payload{Name: s.Kind + " " + s.Target, Bytes: size.bytes}
		switch content, written := s.content(); {
		case s.file != nil && s.file.Secret:
			shown.Text = strings.ReplaceAll(shown.Text, Digest(content), masked)
		case written:
			p.SHA256 = Digest(content)
		default:
			p.SHA256 = s.release.Digest
		}
		shown.Payloads = append(shown.Payloads, p)
	}
	return shown, nil
}
