package popularity

import (
	"math/bits"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// fewSums holds the sums of a few messages of one page in 24 bytes: as many
// messages as fit with any values.
type compactSums struct {
	n            uint32
	like         int32
	clicks, stay uint64
}

// mostFew messages at the limits are 1.8e19 units of stay; 2^64 is a little more.
const maxCompactMessages = 18_000

func (f *compactSums) widen() behavior.Sums {
	return behavior.Sums{N: int64(f.n), Clicks: int64(f.clicks), StayNano: behavior.Uint128{Lo: f.stay}, Like: int64(f.like)}
}

// few adds up messages by page alone, where no bucket is kept. It takes 24 bytes
// for each page of its index, also for those without a message: with many pages
// most have one, and a list of cells would have to be found by way of another list.
type pageTally struct {
	pages []compactSums // by slot
	// touched has a bit for each page that has a message, in words of a block each.
	touched []uint64
	// more holds sums that were moved out of pages before its counters could overflow.
	spilled map[uint32]behavior.Sums
}

// grow makes room for so many pages.
func (f *pageTally) grow(pages int) {
	if n := pages - len(f.pages); n > 0 {
		f.pages = append(f.pages, make([]compactSums, n)...)
	}
	if n := blocks(pages) - len(f.touched); n > 0 {
		f.touched = append(f.touched, make([]uint64, n)...)
	}
}

// blocks returns the number of blocks that hold so many pages.
func blocks(pages int) int { return (pages + store.BlockPages - 1) / store.BlockPages }

// count adds a message to a page.
func (f *pageTally) count(slot uint32, m *behavior.Message) {
	s := &f.pages[slot]
	if s.n == maxCompactMessages {
		f.spill(slot)
	}
	s.n++
	s.like += int32(m.Like)
	s.clicks += uint64(m.Clicks)
	s.stay += uint64(m.StayNano)
	f.touched[slot/store.BlockPages] |= 1 << (slot % store.BlockPages)
}

// spill moves a page's sums to more. The sums between two commits are below the
// limits of behavior.Sums.Count, and so there is no overflow.
func (f *pageTally) spill(slot uint32) {
	if f.spilled == nil {
		f.spilled = map[uint32]behavior.Sums{}
	}
	sums := f.spilled[slot]
	_ = sums.Add(f.pages[slot].widen())
	f.spilled[slot], f.pages[slot] = sums, compactSums{}
}

// some holds the sums of up to `together` pages.
type sumsBatch struct {
	n     int
	slots [lookupBatchSize]uint32
	sums  [lookupBatchSize]behavior.Sums
}

func (s *sumsBatch) put(slot uint32, sums behavior.Sums) {
	s.slots[s.n], s.sums[s.n] = slot, sums
	s.n++
}

// drain visits the sums of all pages that have a message, some together, by slot,
// and forgets them.
func (f *pageTally) drain(visit func(*sumsBatch) error) error {
	var s sumsBatch
	for block, pages := range f.touched {
		if pages == 0 {
			continue
		}
		f.touched[block], s.n = 0, 0
		for ; pages != 0; pages &= pages - 1 {
			slot := uint32(block*store.BlockPages + bits.TrailingZeros64(pages))
			sums := f.pages[slot].widen()
			if more, ok := f.spilled[slot]; ok {
				if err := sums.Add(more); err != nil {
					return err
				}
			}
			f.pages[slot] = compactSums{}
			s.put(slot, sums)
		}
		if err := visit(&s); err != nil {
			return err
		}
	}
	clear(f.spilled)
	return nil
}
