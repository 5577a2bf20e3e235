//go:build soak

package samples

import (
	"fmt"
	"html"
	"strings"
	"time"
)

// line is a line of output, and the time since its command started.
type line struct {
	at   time.Duration
	text string
}

// The terminal's size in characters, and its measurements in pixels.
const (
	columns, rows         = 128, 22
	charWidth, lineHeight = 7.3, 17
	margin                = 12
)

// The recording keeps each pause within these limits, and holds the last screen before it repeats.
const (
	minPause, maxPause = 60 * time.Millisecond, 700 * time.Millisecond
	lastPause          = 6 * time.Second
)

// animate returns an SVG image of a terminal that prints the lines. The text scrolls, and a rectangle covers the lines
// that are not printed yet. Without animations, the image shows the last screen.
func animate(title string, lines []line) string {
	var text strings.Builder
	var times []time.Duration // when each row appears
	var now, previous time.Duration
	for _, l := range lines {
		now += min(max(l.at-previous, minPause), maxPause)
		previous = l.at
		for rest := []rune(l.text); ; rest = rest[columns:] {
			fmt.Fprintf(&text, "<text y=\"%d\"%s>%s</text>\n", len(times)*lineHeight+13, style(l.text), html.EscapeString(string(rest[:min(len(rest), columns)])))
			times = append(times, now)
			if len(rest) <= columns {
				break
			}
		}
	}
	total := now + lastPause
	var scroll, cover string
	for i, at := range times {
		const frame = "%.2f%%{transform:translateY(%dpx)}"
		percent := 100 * float64(at) / float64(total)
		if i == 0 {
			percent = 0
		}
		scroll += fmt.Sprintf(frame, percent, -max(i+1-rows, 0)*lineHeight)
		cover += fmt.Sprintf(frame, percent, (i+1)*lineHeight)
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%.0[1]f" height="%[2]d" viewBox="0 0 %.0[1]f %[2]d" role="img">
<title>%[3]s</title>
<style>
text{font:12px ui-monospace,Menlo,Consolas,"DejaVu Sans Mono",monospace;fill:#d8dee6;white-space:pre}
.key{fill:#7ee787;font-weight:bold}
#scroll{transform:translateY(%[4]dpx);animation:scroll %.1[6]fs step-end infinite}
#cover{transform:translateY(%[5]dpx);animation:cover %.1[6]fs step-end infinite}
@media (prefers-reduced-motion:reduce){#scroll,#cover{animation:none}}
@keyframes scroll{%[7]s}
@keyframes cover{%[8]s}
</style>
<rect width="100%%" height="100%%" rx="6" fill="#161b22"/>
<svg x="%[9]d" y="%[9]d" width="%.0[10]f" height="%[11]d"><g id="scroll" xml:space="preserve">
%[12]s<rect id="cover" width="100%%" height="100%%" fill="#161b22"/>
</g></svg>
</svg>
`, columns*charWidth+2*margin, rows*lineHeight+2*margin, html.EscapeString(title), -max(len(times)-rows, 0)*lineHeight, len(times)*lineHeight,
		total.Seconds(), scroll, cover, margin, columns*charWidth, rows*lineHeight, text.String())
}

// style highlights the command and the receipt.
func style(text string) string {
	if strings.HasPrefix(text, "$ ") || strings.HasPrefix(text, "receipt:") {
		return ` class="key"`
	}
	return ""
}
