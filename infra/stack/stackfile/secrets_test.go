package stackfile

import "testing"

func TestWithSecret_PreservesLayout(t *testing.T) {
	const (
		salt  = "encryptionsalt: v1:abc\n"
		saved = salt + "config:\n  weir:cluster: {}\n  weir:sudoPassword:\n    secure: v1:new\n"
		tidy  = salt + "config:\n  weir:sudoPassword:\n    secure: v1:new\n  weir:cluster: {}\n"
	)
	for name, c := range map[string]struct{ file, want string }{
		"no file":                 {"", salt + "config:\n  weir:sudoPassword:\n    secure: v1:new\n"},
		"indented by four":        {"config: # ours\n\n    # all\n    weir:cluster: {}\n", salt + "config: # ours\n    weir:sudoPassword:\n      secure: v1:new\n\n    # all\n    weir:cluster: {}\n"},
		"already set":             {salt + "config:\n  weir:cluster: {}\n  weir:sudoPassword: {secure: v1:old} # anna's\n", salt + "config:\n  weir:cluster: {}\n  weir:sudoPassword: {secure: v1:new} # anna's\n"},
		"no trailing newline":     {salt + "environment: [a]", salt + "environment: [a]\nconfig:\n  weir:sudoPassword:\n    secure: v1:new\n"},
		"previously in plaintext": {salt + "config:\n  weir:sudoPassword: x\n", tidy},
		"flow style":              {"config: {weir:cluster: {}}\n", tidy},
	} {
		if got := string(WithSecret([]byte(c.file), []byte(saved), "sudoPassword")); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, c.want)
		}
	}
}
