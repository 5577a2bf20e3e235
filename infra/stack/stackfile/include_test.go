package stackfile

import "testing"

func TestWithInclude(t *testing.T) {
	const head = "config:\n  weir:cluster:\n    name: x\n"
	for _, c := range []struct{ name, file, want string }{
		{"t/b.yaml", "    # ours\n    topics: []\n", "    include:\n      - t/b.yaml\n    # ours\n    topics: []\n"},
		{"b.yaml", "    include: # teams\n    topics: []\n", "    include: # teams\n      - b.yaml\n    topics: []\n"},
		{"b.yaml", "    include:\n    - a.yaml # first", "    include:\n    - a.yaml # first\n    - b.yaml\n"},
		{"b.yaml", "    include:\r\n      - a.yaml\r\n", "    include:\r\n      - a.yaml\r\n      - b.yaml\r\n"},
		{"b.yaml", "    include:\n    - file: a.yaml\n      prefixes:\n      - a.\n", "    include:\n    - file: a.yaml\n      prefixes:\n      - a.\n    - b.yaml\n"},
		{"b, c.yaml", "    include: [a.yaml]\n", "    include: [\"b, c.yaml\", a.yaml]\n"},
		{"b.yaml", "    include: []\n", "    include: [b.yaml]\n"},
		{"b.yaml", "    <<: {include: [a.yaml]}\n", ""}, // a new key would hide the merged list
	} {
		got, err := WithInclude([]byte(head+c.file), c.name)
		if (err != nil) != (c.want == "") || err == nil && string(got) != head+c.want {
			t.Errorf("%q: got %q, %v; want %q", c.file, got, err, head+c.want)
		}
	}
}
