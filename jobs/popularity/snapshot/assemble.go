package snapshot

import (
	"cmp"

	"weir/jobs/behavior"
)

// Publication holds all changes to a partition since its previous publication.
type Publication struct {
	Marker
	// News holds the pages that changed.
	News map[string]Page
}

// Assembler reassembles publications from the messages of one snapshot topic partition, starting at any offset.
// The zero value is ready to use.
type Assembler struct {
	open map[publicationID]map[string]Page
	done map[int32]Position // position of the newest complete publication, by partition
}

type publicationID struct {
	partition   int32
	state       string
	epoch       int64
	from, until int64
}

// Add processes the next message. If it is the marker of a complete publication that is newer than all previous
// ones, Add returns that publication. A publication never completes if its first messages were not read or
// compaction removed some of its pages.
func (a *Assembler) Add(m Message) (Publication, bool) {
	if a.open == nil {
		a.open, a.done = map[publicationID]map[string]Page{}, map[int32]Position{}
	}
	switch {
	case m.Page != nil:
		id := publicationID{m.Partition, m.Page.State, m.Page.Epoch, m.Page.From, m.Page.Next}
		if a.open[id] == nil {
			a.open[id] = map[string]Page{}
		}
		a.open[id][m.PageID] = *m.Page
	case m.Marker != nil:
		return a.close(*m.Marker)
	}
	return Publication{}, false
}

func (a *Assembler) close(m Marker) (Publication, bool) {
	id := publicationID{m.Partition, m.State, m.Epoch, m.From, m.NextOffset}
	news := a.open[id]
	for other := range a.open { // earlier publications without a marker can no longer complete
		if other.partition == m.Partition && other.epoch <= m.Epoch {
			delete(a.open, other)
		}
	}
	if last, ok := a.done[m.Partition]; ok && !newer(m.Position, last) || len(news) != m.Changes {
		return Publication{}, false
	}
	a.done[m.Partition] = m.Position
	return Publication{m, news}, true
}

// newer reports whether p was published after q.
func newer(p, q Position) bool {
	return cmp.Or(
		cmp.Compare(p.State, q.State),
		cmp.Compare(p.NextOffset, q.NextOffset),
		cmp.Compare(p.Epoch, q.Epoch),
	) > 0
}

// Snapshot holds the totals of one input partition at a position.
type Snapshot struct {
	Position
	Pages map[string]behavior.Sums
}

// View materializes the snapshot topic for a consumer that reads it from the beginning. Late messages from a
// partition's previous owner are ignored. The zero value is ready to use.
type View struct {
	pages   map[int32]map[string]Page
	markers map[int32]Marker
	state   string // the newest state ID seen
}

// Add applies the next message to the view.
func (v *View) Add(m Message) {
	if v.pages == nil {
		v.pages, v.markers = map[int32]map[string]Page{}, map[int32]Marker{}
	}
	switch {
	case m.Page != nil:
		if v.pages[m.Partition] == nil {
			v.pages[m.Partition] = map[string]Page{}
		}
		if was, ok := v.pages[m.Partition][m.PageID]; !ok || !newer(was.position(), m.Page.position()) {
			v.pages[m.Partition][m.PageID] = *m.Page
		}
	case m.Marker != nil:
		v.state = max(v.state, m.Marker.State)
		if was, ok := v.markers[m.Partition]; !ok || !newer(was.Position, m.Marker.Position) {
			v.markers[m.Partition] = *m.Marker
		}
	case m.Deleted && m.PageID != "":
		delete(v.pages[m.Partition], m.PageID)
	}
}

// position returns the page's position for comparison with newer.
func (p Page) position() Position {
	return Position{State: p.State, Epoch: p.Epoch, NextOffset: p.Next}
}

// Snapshot returns a partition's totals as of its last marker. It returns false if there is no marker yet, or
// if pages are missing or belong to a later publication; a later marker then completes the snapshot. It also
// returns false if a newer state has been published since.
func (v *View) Snapshot(partition int32) (Snapshot, bool) {
	marker, ok := v.markers[partition]
	ok = ok && marker.State == v.state
	s := Snapshot{marker.Position, map[string]behavior.Sums{}}
	var total behavior.Sums
	for id, page := range v.pages[partition] {
		if page.State != marker.State {
			continue // left over from an earlier state
		}
		s.Pages[id] = page.Sums
		if page.Next > marker.NextOffset || total.Add(page.Sums) != nil {
			return Snapshot{}, false
		}
	}
	return s, ok && total == marker.Total && len(s.Pages) == marker.Pages
}
