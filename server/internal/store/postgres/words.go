package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"chaosctl/internal/input/clip"
	"chaosctl/server/internal/fulltext"
	"chaosctl/server/internal/memory"
)

// maxWordSize is the size in bytes of the longest word that PostgreSQL indexes.
const maxWordSize = 2046

// words returns the distinct words of a memory's texts for the full-text index.
func words(m memory.Memory) pgtype.TSVector {
	list := make([]string, 0, 16+len(m.Content)/4)
	for _, text := range append([]string{m.Title, m.Content}, m.Tags...) {
		for word := range fulltext.WordsAndPairs(text) {
			list = append(list, lexeme(word))
		}
	}
	slices.Sort(list)
	list = slices.Compact(list)
	vector := pgtype.TSVector{Lexemes: make([]pgtype.TSVectorLexeme, len(list)), Valid: true}
	for i, word := range list {
		vector.Lexemes[i].Word = word
	}
	return vector
}

// lexeme returns a word as the full-text index has it.
func lexeme(word string) string {
	return clip.Head(word, maxWordSize)
}

// updateWords replaces words that an older program has split differently. It has never done so with ASCII texts.
func updateWords(ctx context.Context, tx pgx.Tx) error {
	const (
		texts = "(title || content || tags::text)"
		query = selectMemory + " WHERE row_number > $1 AND octet_length" + texts + " > char_length" + texts + " ORDER BY row_number LIMIT 1000"
	)
	for last := int64(0); ; {
		page, err := queryAll(queryWith(ctx, tx), scanMemory, query, last)
		if err != nil {
			return fmt.Errorf("reading memories: %w", err)
		}
		if len(page) == 0 {
			return nil
		}
		updates := &pgx.Batch{}
		for _, r := range page {
			last = r.number
			updates.Queue("UPDATE memories SET words = $1 WHERE row_number = $2 AND words <> $1", words(*r.Memory), r.number)
		}
		if err := tx.SendBatch(ctx, updates).Close(); err != nil {
			return fmt.Errorf("updating the full-text index: %w", err)
		}
	}
}
