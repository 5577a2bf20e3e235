package web

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

var update = flag.Bool("update", false, "take the README's pictures again")

// pictures is the directory that holds the screenshots and a digest of the page that they show.
const pictures = "../../../docs/images"

// The screenshots in the README must be regenerated whenever the page changes.
func TestReadmePictures_AreUpToDate(t *testing.T) {
	sum := sha256.New()
	err := fs.WalkDir(files, "page", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.Contains(path, "embed") {
			return err
		}
		text, err := files.ReadFile(path)
		sum.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	digest := hex.EncodeToString(sum.Sum(nil)) + "\n"
	if *update {
		takePictures(t, digest)
	}
	if taken, err := os.ReadFile(filepath.Join(pictures, "page.sha256")); err != nil || string(taken) != digest {
		t.Errorf("%v: the README's pictures are of another page: go test ./jobs/popularity/web -run Pictures -update takes them again", err)
	}
}

func takePictures(t *testing.T, digest string) {
	s := newFixture(t)
	standing := standingOf()
	for i, name := range []string{"transfer-news", "match-report-2", "forum-rules", "热门话题", "derby-tickets", "line-ups", "podcast-41", "old-stadium"} {
		sums := behavior.Sums{N: 1, Clicks: int64(240 - 31*i), Like: int64(60 - 25*(i%3))}
		sums.StayNano.Lo = uint64(90-9*i) * behavior.NanoPerMinute
		clicks, stay, likes := behavior.Article().Parts()
		standing.Pages = append(standing.Pages, store.Scored{
			Page: name, Popularity: behavior.Article().Popularity(sums), Clicks: clicks.Popularity(sums), Stay: stay.Popularity(sums), Likes: likes.Popularity(sums),
		})
	}
	slices.SortFunc(standing.Pages, func(a, b store.Scored) int { return b.Popularity.Compare(a.Popularity) })
	s.standing.Store(standing)
	past := s.History
	s.History = func(ctx context.Context, page string) (store.History, error) {
		h, err := past(ctx, page)
		for i := range h.Popularities {
			h.Popularities[i] = behavior.Article().Popularity(behavior.Sums{N: 1, Clicks: int64(20 + i/2 + int(9*math.Sin(float64(i)/3+float64(len(page)))))})
		}
		return h, err
	}
	b := s.open(t, 700, "")
	b.Await(waitTimeout, "document.querySelectorAll('#pages polyline').length === 8")
	for name, dark := range map[string]bool{"page-light.png": false, "page-dark.png": true} {
		b.Dark(dark)
		if err := os.WriteFile(filepath.Join(pictures, name), b.Screenshot(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(pictures, "page.sha256"), []byte(digest), 0o644); err != nil {
		t.Fatal(err)
	}
}
