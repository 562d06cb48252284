package cli

import (
	"github.com/urfave/cli/v2"

	"chaosctl/server/internal/backup"
)

func backupCommand() *cli.Command {
	return &cli.Command{
		Name:  "backup",
		Usage: "save a snapshot of the database, also while a server uses it",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "to", Usage: "save the snapshot in `FOLDER`", Value: "./backups"},
			countFlag("keep", "keep the newest `NUMBER` snapshots of this database in the folder and remove its others; 0 keeps all", 48),
		},
		Action: createBackup,
	}
}

func createBackup(c *cli.Context) error {
	if c.String("to") == "" {
		return usagef("--to is empty")
	}
	created, err := backup.Create(c.Context, backup.CreateOptions{
		DB: databasePath(c, loadConfig(c.App.ErrWriter)), Dir: c.String("to"), Keep: count(c, "keep"), Version: version,
	})
	if err != nil {
		return splitCause(err)
	}
	for _, warning := range created.Warnings {
		note(c, "warning: %v", warning)
	}
	return printResult(c, created.Manifest, "Snapshot: %s\nManifest: %s\nSHA-256 : %s\nBytes   : %d",
		created.SnapshotPath, created.ManifestPath, created.Manifest.SHA256, created.Manifest.Bytes)
}

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name:  "restore",
		Usage: "replace the database with a snapshot, while no process uses it",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "from", Usage: "`PATH` of a snapshot, or of a folder to use the newest snapshot of the database"},
			boolFlag("skip-verify", "do not compare the snapshot with its manifest; its integrity is still checked"),
		},
		Action: restore,
	}
}

func restore(c *cli.Context) error {
	if err := requireFlags(c, "from"); err != nil {
		return err
	}
	restored, err := backup.Restore(c.Context, backup.RestoreOptions{
		From: c.String("from"), DB: databasePath(c, loadConfig(c.App.ErrWriter)), SkipVerify: c.Bool("skip-verify"),
	})
	if err != nil {
		return splitCause(err)
	}
	previous := ""
	if restored.PreviousPath != "" {
		previous = "Previous DB moved to " + restored.PreviousPath + "\n"
	}
	return printResult(c, map[string]string{"status": "restored", "from": restored.SnapshotPath, "to": restored.DBPath},
		"%sRestored %s → %s", previous, restored.SnapshotPath, restored.DBPath)
}
