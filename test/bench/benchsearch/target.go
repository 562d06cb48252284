package main

import (
	"os"
	"path/filepath"
)

// target is all that chaosctl is told about a bug.
type target struct {
	system       string
	version      string // empty for the program that a description names
	isSingleNode bool
	planted      string // the bug of a service in test/services/planted, or noBug; empty for other systems
	packages     string // the published libraries that the program is built on; empty for other systems
	folder       string // with the description and the source of such a program

	isApplication    bool // it has a folder in test/applications, with a description and an installer
	hasErrorOnlyRace bool // its race gives a status 5xx and no damage; the fixed version keeps the mark, for its control
}

// needsTwin reports whether a failure counts only once the same service without the bug has passed its replay.
func (t target) needsTwin() bool { return t.planted != "" || t.packages != "" }

// description returns the value of --system.
func (t target) description() string {
	switch {
	case t.planted != "":
		return filepath.Join(plantedFolder, t.system+".yaml")
	case t.packages != "":
		return filepath.Join(t.folder, t.system+".yaml")
	case t.isApplication:
		return filepath.Join(applicationsFolder, t.system, t.system+".yaml")
	}
	return t.system
}

// install provides the program in a folder, and returns the flags that select it.
func (t target) install(folder string) (flags []string, err error) {
	if folder, err = filepath.Abs(folder); err != nil {
		return nil, err
	}
	switch {
	case t.planted != "":
		return []string{"--set", "bug=" + t.planted}, buildPlanted(folder, t.system)
	case t.packages != "":
		return []string{"--set", "version=" + t.version}, installApplication(folder, t)
	case t.isApplication:
		return nil, runTool(filepath.Join(applicationsFolder, t.system, "install"))
	case t.version != "":
		program, err := buildSystem(folder, t.system, t.version)
		return []string{"--bin", program}, err
	}
	return nil, nil
}

// addToPath lets descriptions find the programs in a folder.
func addToPath(folder string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	return os.Setenv("PATH", folder+":"+os.Getenv("PATH"))
}
