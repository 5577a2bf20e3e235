package docs

import (
	"strings"
	"testing"
)

func TestIndex_ListsEveryPageOnce(t *testing.T) {
	const index = "README.md"
	links := map[string]int{}
	for _, found := range link.FindAllStringSubmatch(read(t, index), -1) {
		page, _, _ := strings.Cut(found[1], "#")
		links[page]++
	}
	for page := range pages(t) {
		if page == index || strings.HasPrefix(page, "../") {
			continue
		}
		if links[page] != 1 {
			t.Errorf("docs/%s: got %d links to %s, want 1", index, links[page], page)
		}
	}
}
