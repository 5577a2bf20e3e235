package machine

import (
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// printing returns a fake machine that prints the same output for every script.
func printing(output string) *remotetest.Runner {
	return remotetest.New("m").On(func(remote.Script) bool { return true }, func(remote.Script, []byte) (remote.Result, error) {
		return remote.Result{Stdout: []byte(output)}, nil
	})
}

func FuzzUnreachable(f *testing.F) {
	f.Add("tried\n10.0.0.1:2181\n")
	f.Add("10.0.0.1:2181")
	f.Add("tried\r\n[fd00::1]:2181 \n10.0.0.3:1\x00\ntried")
	f.Fuzz(func(t *testing.T, output string) {
		addresses := []string{"[fd00::1]:2181", "10.0.0.1:2181", "10.0.0.1:2888"}
		unreachable, err := Unreachable(t.Context(), printing(output), addresses)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range unreachable {
			if !slices.Contains(addresses, a) || strings.Contains("\n"+output+"\n", "\n"+a+"\n") {
				t.Errorf("%q: %s is told to be out of reach", output, a)
			}
		}
	})
}

func FuzzInstallable(f *testing.F) {
	f.Add("")
	f.Add("cannot\nE: \x1b[2JNo packages found\n\n")
	f.Add("cannot\n" + strings.Repeat(strings.Repeat("x", 5000)+"\n", 100))
	f.Fuzz(func(t *testing.T, output string) {
		why, err := Installable(t.Context(), printing(output), Package{Name: "openjdk-17-jre-headless"}, "apt")
		if err != nil || (why != "") != strings.HasPrefix(output, "cannot\n") {
			t.Fatalf("%q: got %q, %v", output, why, err)
		}
		for line := range strings.SplitSeq(why, "\n") {
			if !utf8.ValidString(line) || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) || len(line) > 4096 {
				t.Errorf("%.100q is not fit for a terminal", line)
			}
		}
		if strings.Count(why, "\n") >= maxManagerLines {
			t.Errorf("the reason has %d lines", strings.Count(why, "\n")+1)
		}
	})
}

// FuzzTracker feeds arbitrary progress output to the tracker.
func FuzzTracker(f *testing.F) {
	f.Add("begin 0\ndone 0\nbegin 1")
	f.Add("done 2\ndone 99999999999999999999\nbegin -1\ndone")
	f.Fuzz(func(t *testing.T, output string) {
		steps := make([]Step, 3)
		done := 0
		tr := tracker{machine: "m", steps: steps, observe: func(Event) { done++ }, current: -1}
		tr.watched = watch(t.Context(), "m", Stage, nil)
		for line := range strings.SplitSeq(output, "\n") {
			tr.line(line)
			if tr.current < -1 || tr.current > len(steps) {
				t.Fatalf("%q: at step %d of %d", output, tr.current, len(steps))
			}
		}
		if done > strings.Count(output, "done") {
			t.Errorf("%q: %d steps are told to be done", output, done)
		}
	})
}
