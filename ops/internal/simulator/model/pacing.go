package model

import "io"

// restartRecords holds the files that rolling restarts store on a machine. Writing them is not a [Mutation], because they affect no node.
type restartRecords struct {
	// roll and moves are the records of the unfinished rolling restarts and reassignments.
	roll, moves string
	// hookDue is true if the marker of the afterRestart hook exists, and hookPID is the invocation that it holds.
	hookDue bool
	hookPID int
}

func (s script) readRollRecord() { s.out.WriteString(s.machine.roll) }

func (s script) writeRollRecord() {
	text, _ := io.ReadAll(s.stdin) // it is in memory
	s.machine.roll = string(text)
}

func (s script) markedPID() int { return s.machine.unit(s.argsAfter("\nunit=")[0]).pid }

func (s script) createHookMarker() { s.machine.hookDue, s.machine.hookPID = true, s.markedPID() }

func (s script) removeHookMarker() { s.machine.hookDue = false }

func (s script) readHookMarker() {
	if s.machine.hookDue && s.machine.hookPID == s.markedPID() {
		s.row("unchanged")
	} else if s.machine.hookDue {
		s.row("restarted")
	}
}

func (s script) readMoveRecord() { s.out.WriteString(s.machine.moves) }

func (s script) writeMoveRecord() {
	text, _ := io.ReadAll(s.stdin) // it is in memory
	s.machine.moves = string(text)
}
