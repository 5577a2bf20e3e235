package secretref

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/provision/message/hint"
	"weir/testenv/child"
)

func TestFromConfig(t *testing.T) {
	for _, c := range []struct {
		value   string
		want    Reference
		wantErr string
	}{
		{`{"env":"A_1"}`, Reference{Env, "A_1"}, ""},
		{`{"file":"~/a b"}`, Reference{File, "~/a b"}, ""},
		{`{"command":"a | b"}`, Reference{Command, "a | b"}, ""},
		{`hunter22`, Reference{}, ""},
		{`null`, Reference{}, ""},
		{`{"type":"service_account","key":"hunter22"}`, Reference{}, ""},
		{`{}`, Reference{}, "exactly one"},
		{`{"env":"A","default":"hunter22"}`, Reference{}, "exactly one"},
		{`{"comand":"a"}`, Reference{}, "did you mean command?"},
		{`{"hunter22":null}`, Reference{}, "valid keys are env, file and command"},
		{`{"env:A":null}`, Reference{}, "missing space after the colon"},
		{`{"env":"$hunter22"}`, Reference{}, "without a $"},
		{`{"command":["a","b"]}`, Reference{}, "must be a non-empty string"},
		{`{"file":" "}`, Reference{}, "must be a non-empty string"},
	} {
		got, err := FromConfig(c.value)
		if got != c.want || (err == nil) != (c.wantErr == "") || err != nil && (!strings.Contains(err.Error(), c.wantErr) || strings.Contains(err.Error(), "hunter22")) {
			t.Errorf("%s: got %v, %v; want %v, %q", c.value, got, err, c.want, c.wantErr)
		}
	}
}

func TestResolve_IgnoresEncodingAndLineEnds(t *testing.T) {
	for name, c := range map[string]struct{ saved, want string }{
		"no newline":     {" pä ss ", " pä ss "},
		"blank lines":    {"pä\n\n", "pä"},
		"CRLF":           {"a\r\nb\r\n", "a\nb"},
		"UTF-8 BOM":      {"\ufeffpä\r\n", "pä"},
		"UTF-16LE":       {"\xff\xfep\x00\xe4\x00\r\x00\n\x00", "pä"},
		"UTF-16BE":       {"\xfe\xff\x00p\x00\xe4\x00\n", "pä"},
		"largest secret": {strings.Repeat("a", MaxBytes), strings.Repeat("a", MaxBytes)},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			t.Setenv("HOME", root)
			if err := os.WriteFile(filepath.Join(root, "secret"), []byte(c.saved), 0o600); err != nil {
				t.Fatal(err)
			}
			refs := []Reference{{File, "secret"}, {File, "~/secret"}, {File, root + "/secret"}, {Command, "cat secret"}}
			if !strings.Contains(c.saved, "\x00") {
				t.Setenv("WEIR_TEST_SECRET", c.saved)
				refs = append(refs, Reference{Env, "WEIR_TEST_SECRET"})
			}
			for _, ref := range refs {
				if got, err := new(Resolver).Resolve(t.Context(), root, "connect.db", ref); got != c.want || err != nil {
					t.Errorf("%v: got %.20q, %v; want %.20q", ref, got, err, c.want)
				}
			}
		})
	}
}

func TestResolve_NamesCauseWithoutValue(t *testing.T) {
	t.Setenv("WEIR_TEST_SECRET", "hunter22")
	t.Setenv("WEIR_TEST_EMPTY", "")
	for _, c := range []struct {
		ref  Reference
		want string
	}{
		{Reference{Env, "WEIR_TEST_UNSET"}, "from the environment variable WEIR_TEST_UNSET: the variable is not set"},
		{Reference{Env, "WEIR_TEST_EMPTY"}, "must not be empty"},
		{Reference{File, "missing"}, "no such file"},
		{Reference{File, "."}, "is a directory"},
		{Reference{File, "/dev/zero"}, "longer than 65536 bytes"},
		{Reference{Command, "yes hunter22"}, "longer than 65536 bytes"},
		{Reference{Command, "echo"}, "must not be empty"},
		{Reference{Command, `printf 'hunter22\344'`}, "must be text in UTF-8"},
		{Reference{Command, `printf 'h\0u\0'`}, "must be text in UTF-8"},
		{Reference{Command, `printf 'hunter22\nlogin: a\n'`}, "several lines"},
		{Reference{Command, "weir-missing-tool --token hunter22"}, "exit status 127: "},
		{Reference{Command, `echo $WEIR_TEST_SECRET; echo "denied: $WEIR_TEST_SECRET" >&2; exit 3`}, "exit status 3: denied: [secret]"},
	} {
		got, err := new(Resolver).Resolve(t.Context(), t.TempDir(), "sudoPassword", c.ref)
		if got != "" || err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(hint.Message(err), "hunter22") {
			t.Errorf("%v: got %q, %v; want an error with %q and without the value", c.ref, got, err, c.want)
		}
	}
}

func TestResolve_RunsCommandOnce(t *testing.T) {
	var r Resolver
	root, ref := t.TempDir(), Reference{Command, "echo run >>runs; echo value-$(wc -l <runs | tr -d ' ')"}
	if got := r.Cached(ref); got != "" {
		t.Errorf("Cached returned %q before the reference was resolved", got)
	}
	for _, key := range []string{"sshPassword", "sudoPassword"} {
		if got, err := r.Resolve(t.Context(), root, key, ref); got != "value-1" || err != nil {
			t.Errorf("%s: got %q, %v; want the value of the first run", key, got, err)
		}
	}
	if got := r.Masked("rejected " + r.Cached(ref)); got != "rejected [secret]" {
		t.Errorf("got %q, want the value masked", got)
	}
}

func TestResolve_StopsAtDeadline(t *testing.T) {
	root := t.TempDir()
	pipe := filepath.Join(root, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // release the blocked readers
		if f, err := os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil {
			f.Close()
		}
	})
	// Both block until the test ends, so a call that waited for them would never return.
	for _, ref := range []Reference{{File, "pipe"}, {Command, "cat '" + pipe + "' & wait"}} {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		_, err := new(Resolver).Resolve(ctx, root, "sudoPassword", ref)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v: got %v, want a timeout", ref, err)
		}
	}
}

func TestResolve_DecryptsWithAge(t *testing.T) {
	age, root := child.Program(t, "age"), t.TempDir()
	setup := exec.CommandContext(t.Context(), "sh", "-ec", `"$1-keygen" -o key; "$1-keygen" -o other; echo hunter22 | "$1" --encrypt -i key -o sudo.age`, "sh", age)
	setup.Dir = root
	if out, err := setup.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var r Resolver
	if got, err := r.Resolve(t.Context(), root, "sudoPassword", Reference{Command, age + " --decrypt -i key sudo.age"}); got != "hunter22" || err != nil {
		t.Errorf("got %q, %v; want the password", got, err)
	}
	if _, err := r.Resolve(t.Context(), root, "sudoPassword", Reference{Command, age + " --decrypt -i other sudo.age"}); err == nil || !strings.Contains(err.Error(), "no identity matched") {
		t.Errorf("got %v with the wrong key, want the tool's explanation", err)
	}
}
