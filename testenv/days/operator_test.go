package days

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maxAdvice is the number of times that the operator may follow the advice of `ops verify` before the cluster is healthy.
const maxAdvice = 5

// suggested matches a command up to the end of its clause, because JSON output does not quote it.
var suggested = regexp.MustCompile("(?m)((?:bin/ops |(?:WEIR_\\S+ )*pulumi ).+?)(`|[,;:.] | \\(| (?:or|and|to|if|which|then|again|after|before|when|once|first) |$)")

type finding struct{ Found, Next string }

// restoreHealth runs `ops verify`, and follows its advice until it passes.
func (d *day) restoreHealth(flags string) {
	followed := map[string]bool{}
	for round := 0; ; round++ {
		r := d.run("ops verify -o json " + flags)
		if r.code == 0 {
			if d.stopped != 0 {
				d.fault(r, "verify passes while broker %d is stopped", d.stopped)
			}
			return
		}
		findings := findingsOf(r)
		if round == maxAdvice {
			d.fault(result{}, "verify still fails after its advice was followed: %+v", findings)
			d.t.FailNow() // later steps would report the same
		}
		d.t.Logf("    verify: exit code %d, %+v", r.code, findings[:min(1, len(findings))])
		d.follow(findings, followed)
	}
}

func findingsOf(r result) (all []finding) {
	var report struct {
		Error  string
		Checks []struct{ Findings []finding }
	}
	if err := json.Unmarshal([]byte(r.stdout), &report); err != nil {
		return []finding{{Found: r.output}}
	}
	for _, c := range report.Checks {
		all = append(all, c.Findings...)
	}
	if len(all) == 0 {
		return []finding{{Found: r.output}}
	}
	return all
}

// follow takes the first advice that changes something. Of two alternatives, it tries the command before an edit of the stack file.
func (d *day) follow(findings []finding, followed map[string]bool) {
	for _, f := range findings {
		line := commandIn(f.Next)
		if strings.HasPrefix(f.Next, "declare ") && (line == "" || followed[line]) {
			d.declareAsFound()
			return
		}
		if line != "" && !followed[line] {
			followed[line] = true
			if r := d.perform(d.advised(line)); r.code != 0 {
				d.followHint(r, followed)
			}
			return
		}
	}
	clear(followed) // the failures may be transient, or an earlier command may work now
}

// followHint follows the advice of a command that failed.
func (d *day) followHint(r result, followed map[string]bool) {
	if line := adviceIn(r.output); line != "" && !followed[line] {
		followed[line] = true
		d.perform(d.advised(line))
	}
}

// adviceIn returns the command in a failure's hint, or otherwise in its errors. A list of refused changes has one for each.
func adviceIn(output string) string {
	_, hint, _ := strings.Cut(output, "hint: ")
	return cmp.Or(commandIn(hint), commandIn(strings.Join(errorLine.FindAllString(output, -1), "\n")))
}

// commandIn returns the first command in a text that the day can run, with its confirmation.
func commandIn(text string) string {
	for _, found := range suggested.FindAllStringSubmatch(text, -1) {
		line := strings.Replace(strings.TrimPrefix(found[1], "bin/"), " --stack "+stack, "", 1)
		if line = strings.Replace(line, "pulumi preview", "pulumi up", 1); commandOf(line) == "pulumi up" {
			return line + " --yes"
		}
		if commandOf(line) == "ops topic delete" && slices.ContainsFunc(topicNames, func(name string) bool { return strings.Contains(line, " "+name) }) {
			continue // the warning about a kept topic is no advice for a failure
		}
		if line == "ops preview" { // its plan is then applied
			line = "ops up"
		}
		if command := commandOf(line); command == "ops up" || command == "ops repair" {
			return line + " --yes --no-verify"
		} else if slices.ContainsFunc(actions(), func(a action) bool { return a.command == command && command != "" }) {
			return line + " --yes"
		}
	}
	return ""
}

// advised returns the step for a command that weir suggested. It may bring the cluster closer to the stack file.
func (d *day) advised(line string) step {
	if fields := strings.Fields(line); commandOf(line) == "ops maintenance disable" {
		maps.DeleteFunc(d.maintenance, func(id int, _ bool) bool { return slices.Contains(fields, machine(id)) })
	}
	return step{line: line, effect: d.declared.applyTo, optional: true}
}

// declareAsFound edits the declared topics to match the cluster, and applies the stack file.
func (d *day) declareAsFound() {
	next := d.declared.clone()
	for name, declared := range next.topics {
		if found, exists := d.facts.topic(name); exists {
			declared.partitions, declared.config = found.partitions, found.config
			next.topics[name] = declared
		}
	}
	if r := d.update(next, false, false); r.code != 0 && strings.Contains(r.output, "expires records") {
		d.update(next, true, false) // the update also resets a manual setting, and its hint asks for consent
	}
}

// up returns the command that applies the declaration, with or without the consent to delete records.
func (d *day) up(consent bool) string {
	switch {
	case d.usesPulumi() && consent:
		return "WEIR_EXPIRE_RECORDS='*' " + pulumiUp
	case d.usesPulumi():
		return pulumiUp
	case consent:
		return "ops up --yes --no-verify --yes-delete-data"
	}
	return "ops up --yes --no-verify"
}

// update edits the stack file and applies it. If that fails, the operator reverts the edit.
func (d *day) update(next declaration, consent, routine bool) result {
	previous := d.declared
	s := step{line: d.up(consent), routine: routine, effect: next.applyTo}
	if d.usesPulumi() {
		d.vary(&next, &s)
	}
	d.declare(next)
	r := d.perform(s)
	if r.code == 0 {
		return r
	}
	if d.declare(previous); d.usesPulumi() { // without a preview, a part of the edit was applied
		d.perform(d.advised(d.up(false)))
	}
	return r
}

func (d *day) declare(next declaration) {
	line, err := d.project.declare(next)
	if err != nil {
		d.t.Fatal(err)
	}
	d.declared, d.script = next, append(d.script, line)
}

func TestCommandIn_FindsTheFirstChange(t *testing.T) {
	for text, want := range map[string]string{
		"declare it, or revert it with bin/ops repair --stack STACK --revert-topics":         "ops repair --revert-topics --yes --no-verify",
		"check `bin/ops status`, then run `bin/ops topic reassign --stack STACK a --to 1,2`": "ops topic reassign a --to 1,2 --yes",
		"bin/ops topic elect --stack STACK a, which moves the leaders":                       "ops topic elect a --yes",
		"run WEIR_EXPIRE_RECORDS=a pulumi up --stack STACK --refresh\nerror: update failed":  "WEIR_EXPIRE_RECORDS=a pulumi up --refresh --yes",
		"`bin/ops topic delete orders` then deletes it":                                      "",
		"bin/ops logs --stack STACK k-1":                                                     "",
	} {
		if got := commandIn(strings.ReplaceAll(text, "STACK", stack)); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestAdviceIn_PrefersTheHint(t *testing.T) {
	const refusal = "Diagnostics:\n    error: preview failed\n    error: set replicationFactor to 2, or run bin/ops topic reassign a --replication-factor 3\n"
	for output, want := range map[string]string{
		refusal:                            "ops topic reassign a --replication-factor 3 --yes",
		refusal + "hint: run pulumi up\n":  "pulumi up --yes",
		"warning: run pulumi up\nfailed\n": "",
	} {
		if got := adviceIn(output); got != want {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}
