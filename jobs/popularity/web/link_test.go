package web

import "testing"

func TestLink_EscapesPageID(t *testing.T) {
	for pattern, want := range map[string]string{
		"https://forum.example/read?id={page}&from=top": "https://forum.example/read?id=a%2Fb%20%26%22%3C%E7%83%AD&from=top",
		"http://forum.example/{page}":                   "http://forum.example/a%2Fb%20%26%22%3C%E7%83%AD",
		"":                                              "",
	} {
		l, err := ParseLink(pattern)
		if got := l.to(`a/b &"<热`); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", pattern, got, err, want)
		}
	}
	for _, pattern := range []string{"{page}", "javascript:{page}", "https://{page}", "https://forum.example{page}", "https://forum.example/", "/read/{page}"} {
		if _, err := ParseLink(pattern); err == nil {
			t.Errorf("%q was taken", pattern)
		}
	}
}

func TestLink_PathStaysOnHost(t *testing.T) {
	for _, pattern := range []string{"https://forum.example{path}", "https://forum.example/{path}"} {
		link, err := ParseLink(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for page, path := range map[string]string{
			"/blog/first-post/": "/blog/first-post/", "/index.php?id=1": "/index.php?id=1", "/tag/%E5%88%86/": "/tag/%E5%88%86/",
			"/分 100%": "/%E5%88%86%20100%25", "//other.example": "/other.example", `\other.example`: "/%5Cother.example",
			"@other.example": "/@other.example", ".other.example": "/.other.example", ":8080": "/:8080", "javascript:x": "/javascript:x",
		} {
			if got, want := link.to(page), "https://forum.example"+path; got != want {
				t.Errorf("%s with %q: got %s, want %s", pattern, page, got, want)
			}
		}
	}
	for _, pattern := range []string{"{path}", "https:{path}", "https://{path}", "https://a{path}.example", "https://a/?q={path}", "ftp://a{path}"} {
		if _, err := ParseLink(pattern); err == nil {
			t.Errorf("%s: got no error, want one", pattern)
		}
	}
}

func TestLink_OmitsFraming(t *testing.T) {
	for pattern, want := range map[string]string{
		"https://forum.example{path}":    "https://forum.example/pricing",
		"https://forum.example/?={page}": "https://forum.example/?=%2Fpricing",
	} {
		link, err := ParseLink(pattern)
		for _, page := range []string{" /pricing", "/pricing ", "Jan  9 10:00:01 web nginx: /pricing"} {
			if got := link.to(page); err != nil || got != want {
				t.Errorf("%q: got %s and %v, want %s", page, got, err, want)
			}
		}
	}
}
