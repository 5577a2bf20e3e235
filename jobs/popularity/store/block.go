package store

import "weir/jobs/behavior"

// BlockPages is the number of pages per block.
const BlockPages = 64

// Block holds the pages in a range of consecutive slots. A partition assigns slots 0, 1, 2, ... as pages first
// appear and never reassigns them.
type Block struct {
	// First is the slot of the first page, a multiple of BlockPages.
	First uint32
	// Sums holds the cumulative totals of the pages in slot order. Only the last block of a partition may have
	// fewer than BlockPages entries.
	Sums []behavior.Sums
	// Changed holds, for each page, the end offset of the last commit that changed it.
	Changed []int64
	// Name returns the ID of the page in a slot. The result is valid until the commit is applied.
	Name func(slot uint32) []byte
	// New is true if the block contains pages that have not been committed before.
	New bool
	// Dirty is a bitmap of the pages changed by this commit. Bit 0 is the first page.
	Dirty uint64
}

// Page is a stored page.
type Page struct {
	ID   string
	Sums behavior.Sums
	// Changed is the end offset of the last commit that changed the page.
	Changed int64
}

// Blocks splits all pages of a partition, given in slot order, into blocks that are marked new and fully dirty.
func Blocks(pages ...Page) []Block {
	var blocks []Block
	for slot, page := range pages {
		if slot%BlockPages == 0 {
			blocks = append(blocks, Block{
				First: uint32(slot), New: true,
				Name: func(slot uint32) []byte { return []byte(pages[slot].ID) },
			})
		}
		b := &blocks[len(blocks)-1]
		b.Sums, b.Changed = append(b.Sums, page.Sums), append(b.Changed, page.Changed)
		b.Dirty |= 1 << (slot % BlockPages)
	}
	return blocks
}
