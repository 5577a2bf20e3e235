package plan

import (
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/data/expiry"
	"weir/provision/message/phrase"
)

// maxShortened is the number of topics without expiring records above which the summary only counts them.
const maxShortened = 5

// expiries writes a line for each topic that loses records.
func (w *writer) expiries(depth int, all []expiry.Expiry) {
	var shortened []string
	for _, e := range all {
		if text := table.Clean(e.String()); e.Records > 0 || e.Unknown != "" || e.NeedsConsent {
			w.line(depth, w.style.Bad(text))
		} else {
			shortened = append(shortened, text)
		}
	}
	if len(shortened) > maxShortened {
		shortened = []string{"shortens the retention of " + phrase.Count(len(shortened), "topic") + " in which no record expires yet"}
	}
	for _, text := range shortened {
		w.line(depth, text)
	}
}
