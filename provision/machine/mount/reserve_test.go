package mount

import (
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"
)

const mib, gib = 1 << 20, 1 << 30

func TestReserved_Due(t *testing.T) {
	for _, c := range []struct {
		name string
		is   Reserved
		want bool
	}{
		{"missing", Reserved{Want: gib, Total: 100 * gib, Free: 11 * gib}, true},
		{"allocated", Reserved{Want: gib, Have: gib, Total: 100 * gib, Free: 50 * gib}, false},
		{"would leave less than a tenth", Reserved{Want: gib, Total: 100 * gib, Free: 11*gib - 1}, false},
		{"would leave less than a segment", Reserved{Want: 64 * mib, Total: 5 * gib, Free: gib + 63*mib}, false},
		{"would take more than it leaves", Reserved{Want: 40 * gib, Total: 100 * gib, Free: 79 * gib}, false},
		{"a large disk", Reserved{Want: gib, Total: 10000 * gib, Free: 51 * gib}, true},
		{"shrinks on a full disk", Reserved{Want: gib, Have: 2 * gib, Total: 100 * gib}, true},
	} {
		if got := c.is.Due(); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

func TestReserve_Parse(t *testing.T) {
	got := Reserve{Dirs: []string{"/a", "/a2", "/sparse", "/invalid", "/absent"}, Bytes: 8192}.Parse([]string{
		"reserve\t/a2\t1 4096 100 50 8192 16", "reserve\t/a\t1 4096 100 50 8192 16", "reserve\t/sparse\t2 4096 100 50 8192 0",
		"reserve\t/invalid\t3 4096 100 101 0 0", "reserve\t/other\t4 4096 100 50 0 0",
	})
	want := []Reserved{
		{Dir: "/a", Want: 8192, Have: 8192, Total: 409600, Free: 204800, Duplicates: []string{"/a2/" + ReserveFile}, device: "1"},
		{Dir: "/sparse", Want: 8192, Total: 409600, Free: 204800, device: "2"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestReserve_RealShell(t *testing.T) {
	for name, prelude := range map[string]string{
		"fallocate":                   "",
		"no fallocate":                "fallocate() { return 1; }\n",
		"fallocate allocates nothing": "fallocate() { truncate -s \"$2\" \"$4\"; }\n",
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			r := Reserve{Dirs: []string{dir, dir + "/not/created"}}
			allocate := func(bytes, free int64) Reserved {
				t.Helper()
				text := fmt.Sprintf("%s%sallocate_reserve %s %d %d || true\n%s", prelude, ReserveFunctions(), r.Files()[0], bytes, free, r.Script())
				out, err := exec.CommandContext(t.Context(), "sh", "-euc", text).Output()
				found := r.Parse(strings.Split(string(out), "\n"))
				if err != nil || len(found) != 1 {
					t.Fatalf("got %+v, %v; want one file system", found, err)
				}
				return found[0]
			}
			for _, c := range []struct{ bytes, free, want int64 }{{mib, 1 << 60, 0}, {mib, 0, mib}, {2 * mib, 1 << 60, mib}, {2 * mib, 0, 2 * mib}, {mib, 1 << 60, mib}} {
				if got := allocate(c.bytes, c.free); got.Have != c.want {
					t.Errorf("%+v: got %d bytes", c, got.Have)
				}
			}
			record := dir + "/record"
			if err := os.WriteFile(record+".uuid", nil, 0o600); err != nil {
				t.Fatal(err)
			}
			data := t.TempDir()
			if err := os.Rename(r.Files()[0], data+"/"+ReserveFile); err != nil {
				t.Fatal(err)
			}
			out, _ := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(Script(data), RecordFile, record)).Output()
			if !strings.Contains(string(out), Prefix+"empty\t"+data+"\t") || strings.Contains(string(out), ReserveFile) {
				t.Errorf("a directory with only a reserve is not reported as empty:\n%s", out)
			}
		})
	}
}
