package simulator

import "weir/provision/remote"

// addPacing declares a healthy period, and hooks that append to the file "log" in f.hookDir. A hook fails while a file such
// as "fail-after-m2" exists there.
func (f stackFile) addPacing(kafka map[string]any) {
	if f.hookDir == "" {
		return
	}
	hook := func(name string) string {
		return "cd " + remote.Quote(f.hookDir) + " && echo " + name + `-$WEIR_MACHINE >>log && ! ls "fail-` + name + `-$WEIR_MACHINE"`
	}
	kafka["minHealthySeconds"], kafka["beforeRestart"], kafka["afterRestart"] = 1, hook("before"), hook("after")
}
