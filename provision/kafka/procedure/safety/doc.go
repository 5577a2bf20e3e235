// Package safety decides whether a Kafka node may stop, a replica may be deleted, or a partition's leader may change.
//
// [Cluster.Observe] collects the facts that the metadata does not show, such as the state of each node's files. A fact is good, bad
// or unknown. [Decide] is a pure function of those facts and an [Intent]. It objects to every fact that is not good, unless one of
// the [Exemptions] applies, and each objection has the remedy that ops verify prints too.
//
// The rules for the ISR ([cluster.View.CanStop]) and for the quorum (package quorum) are cheap, so a gate polls them first. It then
// makes this decision once, and checks those rules again immediately before the stop.
//
// The main hazard is a new leader epoch. A broker that cannot write to a replica's directory halts at that moment, even as a follower. Its
// own restart also closes any deleted segments, which may be the last copy, and hides the gap that they leave.
//
// To add a check or a path, add its constant here, and its row or column to the matrix in the simulator's safety_test.go.
// An exemption needs an entry in exemptions_test.go, with the cases that it must not cover.
//
// This package is not part of weir's public API.
package safety
