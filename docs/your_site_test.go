package docs

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestAccessLogExample_Variants(t *testing.T) {
	const log = `a - - [01/Dec/2026:10:00:00 +0800] "GET /a|b?id=1 HTTP/1.1" 200 5 "-" "browser"
a - - [01/Dec/2026:10:00:01 +0800] "GET /site.CSS?v=2 HTTP/1.1" 200 5
a - - [01/Dec/2026:10:00:02 +0800] "GET /gone HTTP/1.1" 404 5
a - - [01/Dec/2026:10:00:03 +0800] "-" 400 0
`
	const want = `{"value": "/a%7Cb|1|0|0", "time": "2026-12-01T10:00:00+08:00"}` + "\n"
	for name, text := range map[string]string{
		"clean": log, "byte order mark": "\ufeff" + log, "no last line end": strings.TrimSpace(log),
		"CRLF": strings.ReplaceAll(log, "\n", "\r\n"), "CR": strings.ReplaceAll(log, "\n", "\r"), "blank lines": strings.ReplaceAll(log, "\n", "\n \n"),
	} {
		var summary strings.Builder
		script := exec.CommandContext(t.Context(), "python3", "examples/access_log.py")
		script.Stdin, script.Stderr = strings.NewReader(text), &summary
		if got, err := script.Output(); err != nil || string(got) != want || !strings.Contains(summary.String(), "1 visits, 2 skipped, 1 unreadable") {
			t.Errorf("%s: got %q, %q and %v, want %q and a summary", name, got, &summary, err, want)
		}
	}
}

func request(target string) string {
	return fmt.Sprintf(`a - - [04/Jan/2027:10:00:00 +0000] "GET %s HTTP/1.1" 200 5`+"\n", target)
}

func TestAccessLogExample_PageIDs(t *testing.T) {
	for parameters, cases := range map[string][]struct{ target, page string }{
		`[]`: {
			{"/reset?token=s3cret&email=ann@example.test", "/reset"},
			{"/read?id=7", "/read"},
			{"/callback#access_token=s3cret", "/callback"},
			{"/cart;jsessionid=s3cret?id=7", "/cart"},
			{"/shop%3Bjsessionid%3Ds3cret/cart", "/shop/cart"},
			{"/(S(s3cret)F(s3cret))/cart.aspx", "/cart.aspx"},
			{"/read&sid=s3cret", "/read"},
			{"/read%3Ftoken=s3cret", "/read"},
			{"/u/password-reset/s3cret", ""},
			{"/u/activate-account/s3cret", ""},
			{"/reset/MQ/s3cret/", ""},
			{"/password_resets/s3cret/edit", ""},
			{"/accounts/confirm-email/s3cret/", ""},
			{"/u/authorize-email/s3cret", ""},
			{"/verify-email/7/s3cret", ""},
			{"/invitations/s3cret", ""},
			{"/passwordReset/Secret", ""},
			{"/users/ann@example.test", ""},
			{"/users/ann%40example.test/posts", ""},
			{"/@ann", "/@ann"},
			{"/author/Ann", "/author/Ann"},
			{"/t/cannot-login-after-upgrade/123456/2", "/t/cannot-login-after-upgrade/123456/2"},
			{"http://ann:s3cret@forum.example/", ""},
			{"/t/password-managers/12", "/t/password-managers/12"},
			{"/wiki/AT&T_(company)", "/wiki/AT&T_(company)"},
			{"/view?file=a.png", "/view"},
			{"/wiki/Node.js", "/wiki/Node.js"},
			{"/static/app.js;jsessionid=s3cret", ""},
			{"/a.json", ""},
			{"/a.mp4?t=3", ""},
			{"/a.wasm", ""},
			{"/a.webmanifest", ""},
		},
		`["id", "page"]`: {
			{"/read?page=2&sid=s3cret&id=7", "/read?id=7&page=2"},
			{"/read?id=7;PHPSESSID=s3cret", "/read?id=7"},
			{"/viral?fbclid=1", "/viral"},
		},
	} {
		var log, want strings.Builder
		for _, c := range cases {
			log.WriteString(request(c.target))
			if c.page != "" {
				fmt.Fprintf(&want, `{"value": "%s|1|0|0", "time": "2027-01-04T10:00:00+00:00"}`+"\n", c.page)
			}
		}
		source := strings.Replace(read(t, "examples/access_log.py"), "PARAMETERS = []", "PARAMETERS = "+parameters, 1)
		script := exec.CommandContext(t.Context(), "python3", "-c", source)
		script.Stdin = strings.NewReader(log.String())
		got, err := script.Output()
		if err != nil || string(got) != want.String() {
			t.Errorf("%s: got %v and\n%s\nwant\n%s", parameters, err, got, &want)
		}
	}
}

func TestAccessLogExample_PrintsVisitWhileInputIsOpen(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	script := exec.CommandContext(ctx, "python3", "-E", "examples/access_log.py") // -E ignores PYTHONUNBUFFERED
	log, err := script.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	visits, err := script.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := script.Start(); err != nil {
		t.Fatal(err)
	}
	defer script.Wait()
	defer log.Close()
	fmt.Fprint(log, request("/t/1"))
	if got, err := bufio.NewReader(visits).ReadString('\n'); !strings.Contains(got, "/t/1|1|0|0") {
		t.Errorf("got %q and %v, want the visit", got, err)
	}
}
