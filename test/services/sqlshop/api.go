package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"regexp"
)

func (s shop) routes() http.Handler {
	mux := http.NewServeMux()
	isPlain := regexp.MustCompile(`^[\w.-]+$`).MatchString
	for pattern, handle := range map[string]func(context.Context, string) error{
		"POST /users/{word}":    s.signUp,
		"POST /deposits/{word}": s.deposit,
		"POST /plans/{word}":    s.choosePlan,
		"POST /orders/{word}":   s.order,
		"POST /drafts/{word}":   s.addDraft,
		"DELETE /drafts/{word}": s.removeDraft,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if !isPlain(r.PathValue("word")) {
				http.NotFound(w, r)
				return
			}
			switch err := handle(r.Context(), r.PathValue("word")); {
			case errors.Is(err, errTaken):
				http.Error(w, err.Error(), http.StatusConflict)
			case err != nil:
				http.Error(w, "the database has failed", http.StatusServiceUnavailable)
			}
		})
	}
	return mux
}

var errTaken = errors.New("the name is taken")

// signUp has no transaction, but a retry completes it. With the bug, a retry is refused.
func (s shop) signUp(ctx context.Context, name string) error {
	var count int
	if err := s.db.QueryRowContext(ctx, fmt.Sprintf("SELECT count(*) FROM users WHERE name = '%s'", name)).Scan(&count); err != nil {
		return err
	}
	if count > 0 && s.has("half_user") {
		return errTaken
	}
	const insert = "INSERT INTO %s SELECT '%s' WHERE NOT EXISTS (SELECT 1 FROM %[1]s WHERE name = '%[2]s')"
	return run(ctx, s.db, fmt.Sprintf(insert, "users", name), fmt.Sprintf(insert, "addresses", name))
}

// deposit changes only an amount. With the bug, it repeats a statement whose outcome is unknown.
func (s shop) deposit(ctx context.Context, amount string) error {
	statement := "UPDATE accounts SET balance = balance + 100 * " + amount
	err := run(ctx, s.db, statement)
	if err != nil && s.has("double_deposit") {
		return run(ctx, s.db, statement)
	}
	return err
}

// choosePlan changes nothing if the account has that plan, and logs a varying number of rows.
func (s shop) choosePlan(ctx context.Context, plan string) error {
	for range rand.IntN(3) {
		_ = run(ctx, s.db, "INSERT INTO visits VALUES ('plans')") // it is only a log
	}
	return run(ctx, s.db, "UPDATE accounts SET plan = "+plan)
}

func (s shop) order(ctx context.Context, name string) error {
	return s.transact(ctx, fmt.Sprintf("INSERT INTO orders VALUES ('%s', 'open', 0)", name), fmt.Sprintf("INSERT INTO jobs VALUES ('%s', 0)", name))
}

func (s shop) addDraft(ctx context.Context, name string) error {
	return run(ctx, s.db, fmt.Sprintf("INSERT INTO drafts VALUES ('%s')", name))
}

// removeDraft ignores an error if it has the bug.
func (s shop) removeDraft(ctx context.Context, name string) error {
	err := run(ctx, s.db, fmt.Sprintf("DELETE FROM drafts WHERE name = '%s'", name))
	if s.has("kept_draft") {
		return nil
	}
	return err
}
