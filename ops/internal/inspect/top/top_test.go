package top

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/message/hint"
)

// calculator returns a calculator that ranks two pages and requires a token on its public endpoint.
func calculator(t *testing.T) (Calculator, *web.Server) {
	t.Helper()
	popularity := behavior.Article().Popularity(behavior.Sums{N: 1, Clicks: 5, Like: 1})
	s := &web.Server{
		Topic: "clicks", Weights: behavior.Article(), Views: view.All(view.Settings{Zone: time.UTC, HalfLife: time.Hour}),
		Login: web.NewLogin("a long and random token", time.Now), Healthy: func() error { return nil },
		Rank: func(_ context.Context, v view.View) (web.Standing, error) {
			if v.Name == "rising" {
				return web.Standing{}, &view.MissingError{View: v.Name, Width: store.Hour, Flag: "--keep-hours"}
			}
			return web.Standing{Lag: 1, AsOf: time.Now(), Ranking: store.Ranking{Pages: []store.Scored{
				{Page: "a\x1b[2J,\"b\"", Popularity: popularity, Clicks: popularity}, {Page: strings.Repeat("x", 50)},
			}}}, nil
		},
	}
	return served(t, s.Local()), s
}

func served(t *testing.T, h http.Handler) Calculator {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return Calculator{Job: inventory.Job{Name: "popularity", Machine: "weir-2", MetricsAddress: server.Listener.Addr().String()}, Machine: &net.Dialer{}}
}

func TestWrite_TableAndCSV(t *testing.T) {
	c, _ := calculator(t)
	found, err := c.Query(t.Context(), "today", 10)
	if err != nil {
		t.Fatal(err)
	}
	var tableOut, csvOut bytes.Buffer
	if err := errors.Join(Write(&tableOut, found, table.Style{}), WriteCSV(&csvOut, found)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"RANK  PAGE", `1     a[2J,"b"`, "5.00        ####################  5.00", "xxx...", "today ranking for topic clicks, as of ", "; 1 record not counted yet"} {
		if !strings.Contains(tableOut.String(), want) {
			t.Errorf("people see\n%s\nwant %q", &tableOut, want)
		}
	}
	want := "rank,page,popularity,clicks,stay,likes\n" + `1,"a\u001b[2J,""b""",5.0,5.0,0.0,0.0` + "\n"
	if !strings.HasPrefix(csvOut.String(), want) {
		t.Errorf("got %q, want %q", &csvOut, want)
	}
}

func TestQuery_ReportsCalculatorErrors(t *testing.T) {
	c, _ := calculator(t)
	if _, err := c.Query(t.Context(), "rising", 10); err == nil || !strings.Contains(err.Error(), "job popularity on weir-2") || !strings.Contains(err.Error(), "--keep-hours") {
		t.Errorf("got %v", err)
	}
	if _, err := served(t, http.NotFoundHandler()).Query(t.Context(), "", 10); !errors.Is(err, ErrOld) {
		t.Errorf("got %v, want that it is older", err)
	}
}

func TestQuery_AdvisesRetryWhileCalculatorStarts(t *testing.T) {
	c, server := calculator(t)
	server.Rank = func(context.Context, view.View) (web.Standing, error) { return web.Standing{}, web.ErrStarting }
	_, err := c.Query(t.Context(), "", 10)
	if err == nil || !strings.Contains(hint.Message(err), "try again") {
		t.Errorf("got %v, want a hint to try again", err)
	}
}

func TestInvite_LinkGrantsAccess(t *testing.T) {
	c, s := calculator(t)
	link, err := c.LoginLink(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	open := httptest.NewServer(s.Remote())
	defer open.Close()
	if address := open.Listener.Addr().String(); !Reachable(t.Context(), &net.Dialer{}, address) {
		t.Errorf("the page at %s is out of reach", address)
	}
	r, err := (&http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}).Get(open.URL + link.Path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusSeeOther || len(r.Cookies()) != 1 {
		t.Errorf("got %d and %v", r.StatusCode, r.Cookies())
	}
}

func TestForward_ProxiesUntilCanceled(t *testing.T) {
	c, _ := calculator(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- c.Forward(ctx, listener) }()
	r, err := http.Get("http://" + listener.Addr().String() + "/")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if text, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(text), "<title>Popular pages") {
		t.Errorf("got %v and %q", err, text)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if Reachable(t.Context(), &net.Dialer{}, listener.Addr().String()) {
		t.Error("it is forwarded for longer than it should be")
	}
}

func TestFindChoosesACalculator(t *testing.T) {
	c := inventory.Cluster{Name: "forum", Jobs: []inventory.Job{{Name: "p", Kind: "producer"}, {Name: "a", Kind: "popularity"}, {Name: "b", Kind: "popularity"}, {Name: "c", Kind: "spark", SnapshotTopic: "t"}}}
	for name, want := range map[string]string{"": "a", "b": "b", "c": "c"} {
		if j, err := Find(c, "popularity", name); err != nil || j.Name != want {
			t.Errorf("%q: got %s, %v", name, j.Name, err)
		}
	}
	if _, err := Find(c, "popularity", "p"); err == nil || !strings.Contains(err.Error(), "(available: a, b, c)") {
		t.Errorf("got %v", err)
	}
	c.Jobs = c.Jobs[:1]
	if _, err := Find(c, "popularity", ""); err == nil || !strings.Contains(err.Error(), "has no popularity calculator") {
		t.Errorf("got %v", err)
	}
}

func TestWrite_RealSite(t *testing.T) {
	long := strings.Repeat("/forum/general", 4)
	ranking := web.Top{Latest: new(time.Now().Add(-73 * time.Hour)), Rejected: 7, Incomplete: true}
	for _, end := range []string{"/first", "/second", "/a" + long, "/b" + long} {
		ranking.Pages = append(ranking.Pages, web.Page{Page: long + end})
	}
	var out strings.Builder
	if err := Write(&out, ranking, table.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"/first", "/second", "/a/", "/b/", "7 records rejected", "latest visit 3 days ago", "may omit visits"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %s, want %q", &out, want)
		}
	}
}
