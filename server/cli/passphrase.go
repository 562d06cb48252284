package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/textfile"
)

const (
	passphraseFlag     = "db-passphrase-file"
	passphraseVariable = "AI_MEMORY_DB_PASSPHRASE" //nolint:gosec // the name of a variable
)

// refusePassphrase fails if the user asks for an encrypted database in any way, because the database would be plain text.
func refusePassphrase(c *cli.Context) error {
	if c.IsSet(passphraseFlag) {
		path := c.String(passphraseFlag)
		switch text, err := textfile.Read(path, maxConfigBytes); { // these errors are those of ai-memory 0.6.0
		case err != nil:
			return withCause("reading passphrase file "+path, err)
		case strings.TrimRight(text, "\r\n") == "":
			return plainf("Error: passphrase file %s is empty", path)
		}
		return encryptionError("--" + passphraseFlag)
	}
	for _, name := range []string{passphraseVariable, passphraseVariable + "_FILE"} {
		if os.Getenv(name) != "" {
			return encryptionError("the variable " + name)
		}
	}
	file := loadConfig(io.Discard) // the command reports on the file
	if file.encryptionLine > 0 {
		return encryptionError(fmt.Sprintf("the setting in line %d from the invalid file %s", file.encryptionLine, file.path))
	}
	for _, s := range file.unknown {
		if mentionsEncryption(s.key.String()) {
			return encryptionError(fmt.Sprintf("the setting %q from %s", s.key, file.path))
		}
	}
	return nil
}

// mentionsEncryption reports whether a text has a word that other programs use in settings that encrypt a database.
func mentionsEncryption(text string) bool {
	text = lowerAlphanumerics(text)
	return slices.ContainsFunc([]string{"passphrase", "encrypt", "cipher"}, func(word string) bool { return strings.Contains(text, word) })
}

// findEncryptionLine returns the number of the first line that mentions encryption outside a comment, or 0.
func findEncryptionLine(config string) int {
	return 1 + slices.IndexFunc(strings.Split(config, "\n"), func(line string) bool {
		code, _, _ := strings.Cut(line, "#")
		return mentionsEncryption(code)
	})
}

func encryptionError(setting string) error {
	return fmt.Errorf("this program cannot encrypt a database: remove %s, and keep the database on an encrypted file system", setting)
}
