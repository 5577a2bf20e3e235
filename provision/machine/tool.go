package machine

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"weir/provision/remote"
)

// Tool is a script in a release's bin directory that no server starts from. It is replaced in place, so it can change
// without a new release digest and without a restart. It is removed with the release.
type Tool struct {
	Name, Content string
	// Packed is true if the release's archive contains this version of the script.
	Packed bool
}

// StaleTool describes a tool that must be written again.
type StaleTool struct {
	Missing bool
	// Edited is true if the file changed after weir had written it. Otherwise, another version of weir installed the release.
	Edited bool
}

// ToolFile returns the file of one of the release's tools.
func (r Release) ToolFile(t Tool) File {
	return File{Path: r.Dir() + "/bin/" + t.Name, Owner: "root", Group: "root", Mode: 0o755, Content: t.Content, NoDiff: true}
}

//go:embed tool.sh
var toolFunctions string

// observeTools lists the tools whose checksums differ, in the format of sha256sum --check.
func observeTools(b *strings.Builder, s State) {
	for _, r := range s.Releases {
		if len(r.Tools) == 0 {
			continue
		}
		fmt.Fprintf(b, "echo %s\nprintf '%%s  %%s\\n'", remote.Quote("@"+toolsSection(r)))
		for _, t := range r.Tools {
			b.WriteString(" " + remote.QuoteAll(Digest(t.Content), t.Name))
		}
		fmt.Fprintf(b, " | (cd %s && sha256sum --check --quiet) 2>/dev/null\n", remote.Quote(r.Dir()+"/bin"))
	}
}

func toolsSection(r Release) string { return "tools " + r.Dir() }

// readTools finds the stale tools of a release. changes is the output of comm for its two fingerprints. otherChanges
// is false only if every line of it is explained by a tool that was written, or partly written.
func readTools(r Release, a scriptOutput, changes string) (stale map[string]StaleTool, otherChanges bool) {
	stale = map[string]StaleTool{}
	isTool := func(name string) bool {
		return slices.ContainsFunc(r.Tools, func(t Tool) bool { return t.Name == name })
	}
	for _, line := range a[toolsSection(r)] {
		if name, result, _ := strings.Cut(line, ": "); isTool(name) {
			stale[name] = StaleTool{Missing: result != "FAILED"}
		}
	}
	var bin []string // the directory's type, mode, owner and group in each fingerprint
	for line := range strings.Lines(changes) {
		f := strings.Split(strings.TrimPrefix(line, "\t"), "\t")
		name, inBin := strings.CutPrefix(f[0], "bin/")
		switch name = strings.TrimPrefix(name, newPrefix); {
		case len(f) == 7 && f[0] == "bin":
			bin = append(bin, strings.Join(f[1:5], " "))
		case len(f) == 7 && inBin && isTool(name) && f[1] == "f":
			stale[name] = StaleTool{Missing: stale[name].Missing, Edited: true}
		default:
			otherChanges = true
		}
	}
	return stale, otherChanges || len(changes) >= maxTreeChanges || bin != nil && (len(bin) != 2 || bin[0] != bin[1])
}

// tools writes the stale tools. If the plan unpacks the release, those are the ones that differ from its archive.
func (d *differ) tools(r Release, unpacked bool) {
	for _, t := range r.Tools {
		is, stale := d.is.Releases[r.Dir()].StaleTools[t.Name]
		if unpacked {
			is, stale = StaleTool{Missing: true}, !t.Packed
		}
		if !stale {
			continue
		}
		f := r.ToolFile(t)
		step := Step{Phase: Stage, Action: Change, Kind: "file", Target: f.Path, Detail: "content", file: &f, toolOf: r.Dir()}
		if is.Missing {
			step.Action, step.Detail = Create, ownership(f.Owner, f.Group, f.Mode)
		}
		d.add(step)
	}
}

// tools reports only edited tools, because a newer version of weir must not make an untouched machine drift.
func (d *drift) tools(r Release) {
	for _, t := range r.Tools {
		switch is := d.is.Releases[r.Dir()].StaleTools[t.Name]; {
		case is.Edited && is.Missing:
			d.add("file", r.ToolFile(t).Path, "missing", "weir's script")
		case is.Edited:
			d.add("file", r.ToolFile(t).Path, "modified manually", "weir's script")
		}
	}
}
