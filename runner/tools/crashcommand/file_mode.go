package crashcommand

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
)

// readableByOthers has the rights that disclose a file.
const readableByOthers = 0o044

// modeAt returns false unless a path leads to a regular file.
func modeAt(path string) (fs.FileMode, bool) {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return 0, false
	}
	return info.Mode().Perm(), true
}

// addModes follows an undisturbed run. It notes the modes of the judged files that the run has touched.
func (v *versions) addModes(w *workspace, c changes, log fileLog) {
	isCache := map[string]bool{}
	for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(c)), maps.Keys(log)) {
		if mode, isFile := modeAt(w.currentPath(name)); isFile && w.isJudged(w.pathOf(name), isCache) {
			v.modes[name] = withNew(v.modes[name], mode)
		}
	}
}

// wrongModes returns a reason for each file whose mode is damage. isDone means that the work must be complete.
//
// Until then, a file may have its old mode, and a new file any mode, as long as that discloses nothing. So a script that is not executable
// yet is only unfinished, while a new key with the mode 644 in place of 600 is damage.
func wrongModes(w *workspace, v *versions, c changes, isDone bool) map[string]string {
	wrong := map[string]string{}
	for name, finals := range v.modes {
		now, isFile := modeAt(w.currentPath(name))
		if !isFile || slices.Contains(finals, now) {
			continue
		}
		old, hasOld := modeAt(w.original(w.pathOf(name)))
		discloses := c[name].Size > 0 && now&^finals[0]&readableByOthers != 0
		if isDone || discloses || hasOld && now != old {
			wrong[name] = fmt.Sprintf("%s has the mode %03o in place of %03o", name, now, finals[0])
		}
	}
	return wrong
}
