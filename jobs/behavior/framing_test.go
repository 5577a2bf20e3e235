package behavior

import "testing"

func TestTrimPage(t *testing.T) {
	for page, want := range map[string]string{
		"/a b":   "/a b",
		"  /a  ": "/a",
		"2027-01-09T10:00:01.000001+00:00 web nginx: /a":     "/a",
		"2027-01-09T10:00:01Z web visit /a":                  "/a",
		"<190>Jan  9 10:00:01 web nginx[7]:  /a":             "/a",
		"<190>1 2027-01-09T10:00:01Z web nginx 7 - - /a":     "/a",
		"<190>1 2027-01-09T10:00:01Z web nginx - - [x y] /a": "/a",
		"2027-01-09 notes of the meeting":                    "2027-01-09 notes of the meeting",
	} {
		if got := TrimPage(page); got != want {
			t.Errorf("%q: got %q, want %q", page, got, want)
		}
	}
}
