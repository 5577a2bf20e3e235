//go:build soak

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/jobs/popularity/web"
	"weir/jobs/popularity/web/webtest"
	"weir/provision/monitoring"
	"weir/provision/remote"
	"weir/testenv"
)

const forumSections = `kafka:
  mode: kraft
  version: 4.4.0
  heap: 320m
  jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/kafka/classes.jsa"
  config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1}
%s
monitoring: {interval: 5s, allow: [%s], alerts: {BrokerDown: 1h}}
topics: [{name: user-behavior-topic, partitions: 3}]
jobs:
      - name: popularity
        kind: popularity
        machine: %s
        topic: user-behavior-topic
%s`

// forumServer responds like a forum's front controller, with one HTML page for all paths.
const forumServer = `server {
    listen 80;
    root /var/www/html;
    location / { try_files $uri /index.html; }
    location /gone { return 404; }
    %s
}`

// forumPages maps the targets of requests to the pages that they count for, or to "".
var forumPages = map[string]string{
	"/":                         "/",
	"/t/login-fails/1?utm_id=7": "/t/login-fails/1",
	"/read?sid=s3cret&id=7":     "/read?id=7",
	"/read?id=8":                "/read?id=8",
	"/tag/%E5%88%86":            "/tag/%E5%88%86",
	"/wiki/AT&T":                "/wiki/AT&T",
	"/a%0A/b%7C9%7C0%7C0":       "/a%0A/b%7C9%7C0%7C0",

	"/reset?token=s3cret&email=ann@example.test": "/reset",
	"/cart;jsessionid=s3cret":                    "/cart",
	"/faq&sid=s3cret":                            "/faq",
	"/u/password-reset/s3cret":                   "",
	"/password_resets/s3cret/edit":               "",
	"/accounts/confirm-email/s3cret/":            "",
	"/users/ann@example.test":                    "",
	"/(S(s3cret))/cart.aspx":                     "",
	"/admin/users":                               "",
	"/site.css":                                  "",
	"/gone":                                      "",
}

// forum is a machine with a broker, the calculator, Prometheus, and the web server of docs/your-site.md.
type forum struct {
	sshStack
	server  testenv.Machine
	manual  string
	secured bool
}

// The manual's recipe counts every visit, and the dashboard works with the Prometheus of each Debian release.
func TestSite_LiveRecipeAndDashboard_Soak(t *testing.T) {
	for name, system := range map[string]string{"Debian12": "", "Debian13": "debian13"} {
		t.Run(name, func(t *testing.T) {
			usual := bareSystem
			bareSystem = system
			t.Cleanup(func() { bareSystem = usual })
			f := newForum(t, system == "")
			step(t, "install", f.install)
			t.Run("visits match the log across rotations", f.countsVisits)
			t.Run("another origin shows the ranking", f.showsRanking)
			t.Run("the dashboard's links work", f.followsDashboardLinks)
		})
	}
}

func newForum(t *testing.T, secured bool) forum {
	manual, err := os.ReadFile("../../docs/your-site.md")
	if err != nil {
		t.Fatal(err)
	}
	s := newSSHStack(t, bareStack+"-forum", 83)
	f := forum{sshStack: s, server: s.machines[0], secured: secured}
	address := f.server.Address
	f.manual = strings.NewReplacer(
		"https://forum.example", "http://"+address, "db-1", address, "db-2", address, "db-3", address,
		"Europe/Berlin", zoneAtNoon(), `# "~^GET /read`, `"~^GET /read`, "sudo ", "",
		"apt-get install", "apt-get install -qy --no-install-recommends",
	).Replace(string(manual))
	return f
}

// zoneAtNoon returns a time zone in which the day does not end during a test.
func zoneAtNoon() string { return fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12) }

// block returns the manual's first code block that contains text.
func (f forum) block(t *testing.T, text string) string {
	t.Helper()
	for _, found := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(f.manual, -1) {
		if strings.Contains(found[1], text) {
			return found[1]
		}
	}
	t.Fatalf("got no code block with %q in the manual, want one", text)
	return ""
}

func (f forum) write(t *testing.T, path, content string) {
	t.Helper()
	on(t, f.server, "mkdir -p "+remote.Quote(filepath.Dir(path)))
	on(t, f.server, "printf %s "+remote.Quote(content)+" >"+remote.Quote(path))
}

func (f forum) install(t *testing.T) {
	access := "  allowAnonymous: true"
	if f.secured {
		access = "  tls: {}\n  security: {}\nusers:\n  " + regexp.MustCompile(`rsyslog: \{.*?\}`).FindString(f.manual)
	}
	f.up(t, 0, fmt.Sprintf(forumSections, access, bareAddress(t, 1), f.server.Name, f.block(t, "embed-in")))
	on(t, f.server, "apt-get update -q; apt-get install -qy --no-install-recommends nginx rsyslog")

	shipper := f.block(t, "omkafka")
	if f.secured {
		dir := filepath.Join(t.TempDir(), "client")
		f.mustOps(t, 0, "user", "credentials", "rsyslog", "--dir", dir)
		for _, name := range []string{"ca.pem", "certificate.pem", "key.pem"} {
			content, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			f.write(t, "/etc/rsyslog.d/client-rsyslog/"+name, string(content))
		}
		shipper = regexp.MustCompile(` *confParam=.*\n`).ReplaceAllLiteralString(shipper, f.block(t, "ssl.key"))
		shipper = strings.ReplaceAll(shipper, ":9092", ":9094")
	}
	for _, content := range []string{f.block(t, "log_format"), shipper, f.block(t, "postrotate")} {
		f.write(t, strings.Fields(content)[1], content) // the first comment has the path
	}
	f.write(t, "/etc/nginx/sites-enabled/default", fmt.Sprintf(forumServer, f.block(t, "proxy_pass")))
	list := "<!doctype html>" + f.block(t, "<iframe") + f.block(t, "<script")
	f.write(t, "/var/www/html/index.html", list)
	f.write(t, "/var/www/html/proxied.html", strings.ReplaceAll(list, "http://"+f.server.Address+":9480", "/popular"))
	f.write(t, "/var/www/html/site.css", "a {}")
	on(t, f.server, f.block(t, "systemctl restart rsyslog"))
	eventually(t, "nginx has loaded the files", func() bool {
		return strings.Count(on(t, f.server, "pgrep -af 'nginx: [w]orker'"), "shutting down") == 0 &&
			strings.Contains(fetchPage(t, "http://"+f.server.Address+"/popular/healthz"), `"ok"`)
	})
}

// browse requests forumPages in turn until ctx is done. Alternate rounds send conditional requests.
func (f forum) browse(ctx context.Context) error {
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for round := 0; pace(ctx, 30*time.Millisecond); round++ {
		for target := range forumPages {
			request, err := http.NewRequest(http.MethodGet, "http://"+f.server.Address+target, nil)
			if err != nil {
				return err
			}
			if target != "/site.css" {
				request.Header.Set("Accept", "text/html,*/*")
			}
			if round%2 == 1 {
				request.Header.Set("If-None-Match", "*")
			}
			response, err := client.Do(request)
			if err != nil {
				return err
			}
			response.Body.Close()
		}
	}
	return nil
}

func (f forum) countsVisits(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var visitors errgroup.Group
	visitors.Go(func() error { return f.browse(ctx) })
	f.awaitOps(t, 0, "/read?id=7", "top", "--view", "today")
	on(t, f.server, "logrotate --force /etc/logrotate.conf")
	on(t, f.server, "systemctl restart rsyslog")
	on(t, f.server, "systemctl stop "+kafkaUnit)
	on(t, f.server, "logrotate --force /etc/logrotate.conf")
	on(t, f.server, "systemctl start "+kafkaUnit)
	stop()
	if err := visitors.Wait(); err != nil {
		t.Fatal(err)
	}
	wantNone(t, on(t, f.server, "cd /var/log/nginx; cat visits visits.1 visits.2"), "s3cret", "ann@")

	want := map[string]int64{}
	for line := range strings.Lines(on(t, f.server, "zcat -f /var/log/nginx/access.log* | cut -d' ' -f7")) {
		if page := forumPages[strings.TrimSpace(line)]; page != "" {
			want[page]++
		}
	}
	got := map[string]int64{}
	defer func() { t.Logf("got the visits\n%v, want\n%v", got, want) }()
	eventuallyWithin(t, awaitTimeout, "each page has the visits in the access log", func() bool {
		var top web.Top
		if err := json.Unmarshal([]byte(fetchPage(t, f.api("/v1/top?view=today&n=100"))), &top); err != nil {
			t.Fatal(err)
		}
		clear(got)
		for _, page := range top.Pages {
			got[page.Page] = page.Counts.Visits
		}
		return maps.Equal(got, want)
	})
	wantNone(t, f.awaitOps(t, 0, "totals match", "verify", "--only", "jobs").all(), "rejected")
}

func (f forum) api(path string) string { return "http://" + f.server.Address + ":9480" + path }

func (f forum) showsRanking(t *testing.T) {
	site := "http://" + f.server.Address
	b := webtest.Open(t, 800, f.server.Address)
	const links = "[...document.querySelectorAll('#popular a')].map((a) => a.href)"
	b.Navigate(site + "/")
	b.Await(pageTimeout, fmt.Sprintf("%s.includes(%q)", links, site+"/read?id=7"))
	var requests string
	eventually(t, "the frame of the other origin subscribes to the ranking", func() bool {
		requests += strings.Join(b.Requests(), " ")
		return strings.Contains(requests, f.api("/v1/events?view=today"))
	})
	b.Navigate(site + "/proxied.html")
	b.Await(pageTimeout, links+".length === 10 && frames[0].document.links.length === 10")
	wantNone(t, b.Value("frames[0].document.body.innerText"), "/admin", "/popular")
}

func (f forum) followsDashboardLinks(t *testing.T) {
	server := fmt.Sprintf("http://%s:%d", f.server.Address, monitoring.ServerPort)
	t.Log(fetchPage(t, server+"/api/v1/status/buildinfo"))
	b := webtest.Open(t, 1360, f.server.Address)
	const live = "document.body.dataset.state === 'live'"
	b.Navigate(server + monitoring.ConsolePath)
	b.Await(pageTimeout, live)
	links := strings.Split(b.Value("[...document.links].map((a) => a.href)"), ",")
	wantAll(t, strings.Join(links, " "), "#5m", "#all-alerts")
	for _, link := range links {
		b.Navigate("about:blank") // a new fragment would reload the page in the background
		b.Navigate(link)
		b.Await(pageTimeout, live)
		text := b.Value("document.body.innerText")
		wantNone(t, text, "Cannot read", "undefined", "NaN", "Invalid")
		if strings.HasSuffix(link, "#all-alerts") {
			wantAll(t, text, "BrokerDown", "inactive")
		} else {
			wantAll(t, text, "online", "needs three hours of metrics", "needs one hour of metrics")
		}
	}

	on(t, f.server, "systemctl stop "+kafkaUnit)
	b.Navigate("about:blank")
	b.Navigate(server + monitoring.ConsolePath + "#all-alerts")
	b.Await(awaitTimeout, "/pending since .* BrokerDown: /.test(document.body.innerText)")
}
