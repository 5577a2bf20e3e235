package top

import (
	"fmt"
	"io"
	"math/big"
	"strconv"
	"strings"
	"time"

	"weir/jobs/popularity/web"
	"weir/ops/internal/ui/table"
	"weir/provision/message/phrase"
)

// Write writes a ranking as a table.
func Write(w io.Writer, top web.Top, style table.Style) error {
	t := table.Table{Style: style}
	t.Head("RANK", "PAGE", "POPULARITY", "", "CLICKS", "STAY", "LIKES")
	names := shortNames(top.Pages)
	for i, p := range top.Pages {
		t.Row(strconv.Itoa(i+1), names[i], rounded(p.Popularity), bar(p.Popularity, top.Pages[0].Popularity, style), rounded(p.Clicks), rounded(p.Stay), rounded(p.Likes))
	}
	if _, err := t.WriteTo(w); err != nil {
		return err
	}
	state := fmt.Sprintf("%s ranking for topic %s", top.View, top.Topic)
	if top.AsOf != nil {
		state += fmt.Sprintf(", as of %s; %s not counted yet", top.AsOf.Local().Format("15:04:05"), phrase.Count(int(top.Lag), "record"))
	}
	if top.Stale {
		state += "; " + style.Bad("Kafka is not responding")
	}
	if top.Rejected > 0 {
		state += "; " + phrase.Count(top.Rejected, "record") + " rejected"
	}
	if top.Latest != nil {
		state += "; latest visit " + phrase.Ago(time.Since(*top.Latest))
	}
	if top.Incomplete {
		state += "\n" + style.Bad("this view may omit visits that had expired when the calculator was recovered")
	}
	if top.Break != nil {
		state += "\n" + style.Bad("the totals were kept after the latest break in the input: "+top.Break.Warning())
	}
	_, err := fmt.Fprintln(w, "\n"+state)
	return err
}

// maxPageIDLen is the number of characters at which a page ID is truncated.
const maxPageIDLen = 40

// shortNames omits the middle of long page IDs. IDs that would then look the same are kept in full.
func shortNames(pages []web.Page) []string {
	const head, gap = 12, "..."
	names, uses := make([]string, len(pages)), map[string]int{}
	for i, p := range pages {
		names[i] = p.Page
		if r := []rune(p.Page); len(r) > maxPageIDLen {
			names[i] = string(r[:head]) + gap + string(r[len(r)-(maxPageIDLen-head-len(gap)):])
		}
		uses[names[i]]++
	}
	for i, name := range names {
		if uses[name] > 1 {
			names[i] = pages[i].Page
		}
	}
	return names
}

// rounded rounds a decimal string to two decimal places for display.
func rounded(decimal string) string {
	n, ok := new(big.Rat).SetString(decimal)
	if !ok {
		return decimal
	}
	return n.FloatString(2)
}

// width is the length of the most popular page's bar.
const width = 20

// bar returns a bar whose length is proportional to popularity relative to highest.
func bar(popularity, highest string, style table.Style) string {
	n, ok1 := new(big.Rat).SetString(popularity)
	m, ok2 := new(big.Rat).SetString(highest)
	if !ok1 || !ok2 || m.Sign() <= 0 || n.Sign() <= 0 {
		return ""
	}
	share, _ := n.Quo(n, m).Float64()
	sign := "#"
	if style.Unicode {
		sign = "█"
	}
	return strings.Repeat(sign, max(1, int(share*width+0.5)))
}
