package configdef

import (
	"cmp"
	_ "embed"
	"math"
	"strconv"
	"strings"
	"sync"
)

//go:embed classes.txt
var classTable string

// The classes of settings. classes.txt describes all but deletes, which has the settings in [Deletions].
const (
	deletes         = "deletes"
	durability      = "durability"
	durabilityLimit = "durability-limit"
	access          = "access"
	tuning          = "tuning"
)

var classes = sync.OnceValue(func() map[string]string {
	all, class := map[string]string{}, ""
	for line := range strings.Lines(classTable) {
		if heading, is := strings.CutPrefix(line, "["); is {
			class, _, _ = strings.Cut(heading, "]")
		} else if !strings.HasPrefix(line, "#") {
			for name := range strings.FieldsSeq(line) {
				all[name] = class
			}
		}
	}
	return all
})

// classOf returns the class of a broker or topic setting, or "" if Kafka does not define it.
func classOf(name string) string {
	if _, is := DeletionOf(name); is {
		return deletes
	}
	return classes()[withoutListener(name)]
}

// AffectsData reports whether a broker or topic setting decides when records or offsets expire, or whether they can be
// lost.
func AffectsData(name string) bool {
	class := classOf(name)
	return class == deletes || class == durability || class == durabilityLimit
}

// AffectsAccess reports whether a broker setting decides who is authenticated or authorized.
func AffectsAccess(name string) bool { return classOf(name) == access }

// IsTuning reports whether a setting is known to affect only performance or the size of requests.
func IsTuning(name string) bool { return classOf(name) == tuning }

// KeepsMore reports whether changing a setting certainly keeps at least as much data as before. An empty value is unset.
// Its effective value is then known only to the cluster, unless isLast states that no other declaration can apply.
func KeepsMore(name, from, to string, isLast bool) bool {
	d, is := DeletionOf(name)
	if !is {
		return classOf(name) == durabilityLimit && raises(from, to)
	}
	if d.rank == nil {
		return false
	}
	if isLast && len(d.OnBroker) == 1 && d.OnBroker[0] == d.Name {
		from, to = cmp.Or(from, d.Default), cmp.Or(to, d.Default)
	}
	return to != "" && (from != "" && !d.KeepsLess(from, to) || math.IsInf(d.rank(to), 1))
}

// raises reports whether a limit is raised. -1 means no limit, and a local retention of -2 means the total retention.
func raises(from, to string) bool {
	was, errWas := strconv.ParseInt(strings.TrimSpace(from), 10, 64)
	now, errNow := strconv.ParseInt(strings.TrimSpace(to), 10, 64)
	return errWas == nil && errNow == nil && (now == -1 || was >= 0 && now >= was)
}
