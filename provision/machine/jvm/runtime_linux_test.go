package jvm

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"weir/provision/machine/unit"
)

// runtimes creates three runtimes, and a systemctl that prints the file properties. The default is Java 17.
const runtimes = `unit=test config=
mkdir -p bin 11/bin 17/bin 'no release/bin'
for v in 11 17; do install /bin/true $v/bin/java; echo "JAVA_VERSION=\"$v.0.2\"" >$v/release; done
printf '#!/bin/sh\necho "openjdk version \\"11.0.9\\" 2020-10-20" >&2\n' >'no release/bin/java'
chmod +x 'no release/bin/java'
default() { ln -sf "$PWD/$1/bin/java" bin/java; }
default 17
property() { echo "$1" >>properties; }
property FragmentPath=/unit
property "User=$(id -u)"
systemctl() { if [ "$1" = show ]; then cat properties; else echo "PATH=$PWD/local:$PWD/bin"; fi; }
`

func TestRuntime_RealShell(t *testing.T) {
	const tooOld = " is Java 11.0.2, but the next start requires Java 17 or newer"
	for name, c := range map[string]struct{ script, want, remedy string }{
		"new enough":    {":", "", ""},
		"not installed": {"rm bin/java; echo User=$(id -u) >properties", "", ""},
		"old default":   {"default 11", "/bin/java" + tooOld, "update-alternatives"},
		"earlier on the PATH": {
			"mkdir local; ln -s ../11/bin/java local", "/local/java" + tooOld, "update-alternatives",
		},
		"skips a file that is not executable": {"mkdir local; : >local/java", "", ""},
		"no release file":                     {"default 'no release'", "is Java 11.0.9", "update-alternatives"},
		"does not run":                        {"rm 17/release; cp /bin/false 17/bin/java", "fails to run", "default"},
		"not executable":                      {"chmod -x 17/bin/java", "is not accessible", "default"},
		"removed":                             {"rm -r 17", "java is not on the service's PATH", "install Java 17"},
		"PATH of the unit":                    {`property "Environment=A=b PATH=$PWD/11/bin"`, tooOld, "default"},
		"CLASSPATH is not the PATH":           {`property "Environment=CLASSPATH=$PWD/11/bin"`, "", ""},
		"JAVA_HOME overrides the default":     {`default 11; property "Environment=JAVA_HOME=$PWD/17"`, "", ""},
		"missing JAVA_HOME":                   {"property Environment=JAVA_HOME=/nowhere", "is missing", "JAVA_HOME"},
		"quoted JAVA_HOME": {
			`property "Environment=\"A=-b -c\" \"JAVA_HOME=$PWD/no release\""`, "is Java 11.0.9", "JAVA_HOME",
		},
		"a file overrides the unit": {
			`printf 'JAVA_HOME="%s"' "$PWD/11" >env
			property "EnvironmentFiles=$PWD/env (ignore_errors=no)"
			property "Environment=JAVA_HOME=$PWD/17"`,
			"/11/bin/java" + tooOld, "JAVA_HOME",
		},
	} {
		t.Run(name, func(t *testing.T) {
			java := nextJava(t, c.script)
			got := java.Problem(17)
			if got != "" {
				got = java.Program() + " " + got
			}
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) || java.Unknown() {
				t.Errorf("got %q from %+v, want %q", got, java, c.want)
			}
			if got := java.Remedy(17); !strings.Contains(got, c.remedy) {
				t.Errorf("got the remedy %q, want %q in it", got, c.remedy)
			}
		})
	}
}

func TestRuntime_UnknownVersionIsNoProblem(t *testing.T) {
	java := nextJava(t, "rm 17/release")
	if !java.Unknown() || java.Problem(17) != "" {
		t.Errorf("got %+v with the problem %q, want an unknown version", java, java.Problem(17))
	}
}

func nextJava(t *testing.T, change string) Runtime {
	t.Helper()
	script := fmt.Sprintf("%s%s\n%s%snext_java\n", runtimes, change, unit.FilesScript, RuntimeFunctions())
	sh := exec.CommandContext(t.Context(), "sh", "-c", script)
	sh.Dir = t.TempDir()
	sh.Stderr = os.Stderr
	out, err := sh.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	_, fields, found := strings.Cut(string(out), "\njava\t")
	if !found {
		return Runtime{}
	}
	return ParseRuntime(strings.Split(strings.TrimSuffix(fields, "\n"), "\t"))
}
