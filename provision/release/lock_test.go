package release_test

import (
	"strings"
	"testing"

	"weir/provision/release"
)

const hash = "ae475120e9fcd99b4b00b38329bd61cdc5eb754eee03fe66c01f50e137724f99"

func TestParse_ValidatesItems(t *testing.T) {
	tests := []struct {
		name, items string
		want        string // substring of the expected error, or "" for success
	}{
		{"a good lock is accepted", "- {place: libs/a.jar, maven: 'g:a:1', sha256: " + hash + "}", ""},
		{"a classifier and a type are accepted", "- {place: a.zip, maven: 'g:a:1:linux-x86_64@zip', sha256: " + hash + "}", ""},
		{"text needs no checksum", "- {place: bin/a.sh, text: hello, executable: true}", ""},
		{"an unknown key is refused", "- {place: a, text: hello, exectuable: true}", "field exectuable not found"},
		{"an absolute path is refused", "- {place: /etc/passwd, text: x}", `items[0] /etc/passwd: invalid path "/etc/passwd": must be relative`},
		{"path traversal is refused", "- {place: libs/../../a, text: x}", "must be relative, with no .. or empty elements"},
		{"a path with an empty element is refused", "- {place: libs//a, text: x}", "must be relative, with no .. or empty elements"},
		{"a path with a line feed is refused", `- {place: "a\nb", text: x}`, "unprintable"},
		{"a path that sha256sum would escape is refused", `- {place: 'a\b', text: x}`, "backslash"},
		{"the checksum file's path is refused", "- {place: SHA256SUMS, text: x}", "reserved for the release's checksum file"},
		{"a duplicate path is refused", "- {place: a, text: x}\n- {place: a, text: y}", "items[1] a: has the same path as items[0]"},
		{"a path below a file is refused", "- {place: a, text: x}\n- {place: a/b, text: y}", "parent directory a is declared as a file by items[0]"},
		{"an uppercase checksum is refused", "- {place: a, url: 'https://h/a', sha256: " + strings.ToUpper(hash) + "}", "must be 64 lowercase hex digits"},
		{"a truncated checksum is refused", "- {place: a, url: 'https://h/a', sha256: ae47}", `invalid sha256 "ae47"; must be 64 lowercase hex digits`},
		{"a missing checksum is refused", "- {place: a, url: 'https://h/a'}", "a sha256 checksum is required"},
		{"a sha512 for a plain file is refused", "- {place: a, url: 'https://h/a', sha512: " + hash + hash + "}", "sha512 is supported only for archives; use sha256"},
		{"text that does not match its checksum is refused", "- {place: a, text: x, sha256: " + hash + "}", "does not match the checksum of the text, 2d711642"},
		{"no source is refused", "- {place: a, sha256: " + hash + "}", "a source is required"},
		{"two sources are refused", "- {place: a, text: x, url: 'https://h/a'}", "has 2 sources (url, text)"},
		{"a coordinate without a version is refused", "- {place: a, maven: 'g:a', sha256: " + hash + "}", "expected group:artifact:version"},
		{"a URL that is a path is refused", "- {place: a, url: /tmp/a, sha256: " + hash + "}", "expected an http:// or https:// URL"},
		{"a URL with a password is refused", "- {place: a, url: 'https://u:p@h/a', sha256: " + hash + "}", "expected an http:// or https:// URL"},
		{"a relative file is refused", "- {place: a, file: a, sha256: " + hash + "}", "expected an absolute path"},
		{"a negative size is refused", "- {place: a, text: x, size: -1}", "invalid size -1"},
		{"a negative strip count is refused", "- {place: ., url: 'https://h/a', sha256: " + hash + ", unpack: {strip: -1}}", "must be between 0 and 8"},
		{"an archive at the root is accepted", "- {place: ., url: 'https://h/a', sha256: " + hash + ", unpack: {strip: 1}}", ""},
		{"a file at the root is refused", "- {place: ., text: x}", "must be relative, with no .. or empty elements"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			text := "name: n\nversion: '1'\nitems:\n" + tt.items + "\n"
			_, err := release.Parse("n.yaml", []byte(text))
			if tt.want == "" {
				if err != nil {
					t.Errorf("Parse(%q): %v", text, err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), "n.yaml") {
				t.Errorf("Parse(%q): got error %v, want one that names n.yaml and holds %q", text, err, tt.want)
			}
		})
	}
}

func TestParse_ReportsAllProblems(t *testing.T) {
	_, err := release.Parse("n.yaml", []byte("name: ../n\nversion: ''\nitems: []\n"))
	if err == nil || !strings.Contains(err.Error(), "3 problems") {
		t.Errorf("got %v, want name, version and items in one error", err)
	}
}

func TestParse_RejectsMultipleDocuments(t *testing.T) {
	_, err := release.Parse("n.yaml", []byte("name: n\nversion: '1'\nitems: [{place: a, text: x}]\n---\nname: m\n"))
	if err == nil || !strings.Contains(err.Error(), "one YAML document") {
		t.Errorf("got %v, want an error about the second document", err)
	}
}

func TestEncode_RoundTrip(t *testing.T) {
	l := release.Lock{Name: "n", Version: "1", Items: []release.Item{
		{Place: "libs/b.jar", Maven: "g:b:1", SHA256: hash, Size: 3},
		{Place: "bin/a.sh", Text: "#!/bin/sh\necho 'hi'\n", Executable: true},
	}}
	data, err := l.Encode()
	if err != nil {
		t.Fatal(err)
	}
	back, err := release.Parse("n.yaml", data)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := digest(t, back), digest(t, l); got != want {
		t.Errorf("digest after reading back is %s, want %s; the file:\n%s", got, want, data)
	}
	if back.Items[0].Place != "bin/a.sh" {
		t.Errorf("items are not sorted: first is %s", back.Items[0].Place)
	}
}

func TestSums_UsesSha256sumFormat(t *testing.T) {
	l := release.Lock{Name: "n", Version: "1", Items: []release.Item{
		{Place: "bin/a.sh", Text: "hello", Executable: true},
		{Place: "a.jar", Maven: "g:a:1", SHA256: hash},
	}}
	want := "# release: n 1\n# executable: bin/a.sh\n" + hash + "  a.jar\n" +
		"2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824  bin/a.sh\n"
	if got, err := l.Sums(); got != want || err != nil {
		t.Errorf("got %v\n%s\nwant:\n%s", err, got, want)
	}
}

func TestDigest_CoversEntireTree(t *testing.T) {
	base := release.Lock{Name: "n", Version: "1", Items: []release.Item{{Place: "a", Text: "x"}, {Place: "b", Text: "y"}}}
	reordered := base
	reordered.Items = []release.Item{base.Items[1], base.Items[0]}
	if digest(t, base) != digest(t, reordered) {
		t.Error("the order of items changes the digest")
	}
	for name, other := range map[string]release.Lock{
		"version": {Name: "n", Version: "2", Items: base.Items},
		"content": base.With(release.Item{Place: "a", Text: "z"}),
		"mode":    base.With(release.Item{Place: "a", Text: "x", Executable: true}),
		"place":   {Name: "n", Version: "1", Items: []release.Item{{Place: "a", Text: "x"}, {Place: "c", Text: "y"}}},
		"more":    base.With(release.Item{Place: "c", Text: "z"}),
	} {
		if digest(t, base) == digest(t, other) {
			t.Errorf("another %s does not change the digest", name)
		}
	}
}

func TestCommittedLocksAreValid(t *testing.T) {
	for version, jars := range map[string]int{"3.9.2": 105, "0.8.2.1": 15} {
		l, err := release.Named("kafka", version)
		if err != nil {
			t.Fatal(err)
		}
		if len(l.Items) != jars {
			t.Errorf("kafka %s has %d items, want %d", version, len(l.Items), jars)
		}
	}
	_, err := release.Named("kafka", "9.9")
	if err == nil || !strings.Contains(err.Error(), "kafka 3.9.2") {
		t.Errorf("an unknown version: got %v, want an error that lists what there is", err)
	}
}

func digest(t *testing.T, l release.Lock) string {
	t.Helper()
	d, err := l.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return d
}
