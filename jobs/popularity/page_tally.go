package popularity

import (
	"math/bits"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// compactSums holds the totals of one page in 24 bytes. It can count maxCompactMessages messages without
// overflowing, whatever their values.
type compactSums struct {
	n            uint32
	like         int32
	clicks, stay uint64
}

// maxCompactMessages is the capacity of a compactSums. That many maximum-valued messages add up to 1.8e19 stay
// units, just under 2^64.
const maxCompactMessages = 18_000

func (f *compactSums) widen() behavior.Sums {
	return behavior.Sums{N: int64(f.n), Clicks: int64(f.clicks), StayNano: behavior.Uint128{Lo: f.stay}, Like: int64(f.like)}
}

// pageTally accumulates messages per page when no time buckets are kept. It uses 24 bytes for every page in the
// index, including pages without messages. With many pages most of them do get a message, and a sparse list of
// cells would need an extra indirection.
type pageTally struct {
	pages []compactSums // indexed by slot
	// touched is a bitmap of the pages that have messages, with one word per block.
	touched []uint64
	// spilled holds totals that were moved out of pages before they could overflow.
	spilled map[uint32]behavior.Sums
}

// grow makes room for the given number of pages.
func (f *pageTally) grow(pages int) {
	if n := pages - len(f.pages); n > 0 {
		f.pages = append(f.pages, make([]compactSums, n)...)
	}
	if n := blocks(pages) - len(f.touched); n > 0 {
		f.touched = append(f.touched, make([]uint64, n)...)
	}
}

// blocks returns the number of blocks needed for the given number of pages.
func blocks(pages int) int { return (pages + store.BlockPages - 1) / store.BlockPages }

// count adds a message to the page in slot.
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

// spill moves a page's totals to f.spilled. The addition cannot overflow, because the number of messages
// between two commits stays below the limit of behavior.Sums.Count.
func (f *pageTally) spill(slot uint32) {
	if f.spilled == nil {
		f.spilled = map[uint32]behavior.Sums{}
	}
	sums := f.spilled[slot]
	_ = sums.Add(f.pages[slot].widen())
	f.spilled[slot], f.pages[slot] = sums, compactSums{}
}

// sumsBatch holds the totals of up to lookupBatchSize pages.
type sumsBatch struct {
	n     int
	slots [lookupBatchSize]uint32
	sums  [lookupBatchSize]behavior.Sums
}

func (s *sumsBatch) put(slot uint32, sums behavior.Sums) {
	s.slots[s.n], s.sums[s.n] = slot, sums
	s.n++
}

// drain passes the totals of all touched pages to visit, in batches and in slot order, and resets them.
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
