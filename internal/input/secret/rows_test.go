package secret

import (
	"strings"
	"testing"
)

func TestQuotedRowsAreMasked(t *testing.T) {
	t.Parallel()
	messages := []string{
		`2027-01-09 18:00:00 UTC [7] DETAIL:  Failing row contains (ROW).` + "\nnext line",
		`DETAIL:  Partition key of the failing row contains (ROW).`,
		`DETAIL:  Key (lower(email::text), shop)=(ROW) already exists.`,
		`  detail: 'Key (customer)=(ROW) is not present in table "customers".',`,
		`{"error":"UniqueViolation('duplicate key\\nDETAIL:  Key (email)=(ROW) already exists.')","status":500}`,
		`ERROR:  invalid input syntax for type integer: "ROW" at character 8`,
		`{"error":"invalid input value for enum mood: \"ROW\"","code":"22P02"}`,
		`ERROR:  value "ROW" is out of range for type integer`,
		`ERROR:  date/time field value out of range: "ROW"`,
		`CONTEXT:  COPY customers, line 3, column email: "ROW"`,
		`CONTEXT:  unnamed portal parameter $2 = ROW`,
		`DETAIL:  Parameters: $1 = ROW`,
		`STATEMENT:  INSERT INTO customers VALUES ('ROW')`,
		`asyncpg.exceptions.DataError: invalid input for query argument $1: 'ROW' (expected int)`,
		`java.sql.BatchUpdateException: Batch entry 0 INSERT INTO customers VALUES ('ROW') was aborted`,
		`[parameters: ROW]` + "\n(Background on this error)",
		`  parameters: [ROW],`,
		`ERROR 1062 (23000): Duplicate entry 'ROW' for key 'email'`,
		`IntegrityError(1062, 'Duplicate entry \'ROW\' for key \'email\'')`,
		`<pre>Duplicate entry &#x27;ROW&#x27; for key &#x27;email&#x27;</pre>`,
		"ERROR 1366 (22007): Incorrect integer value: 'ROW' for column `shop`.`customers`.`age` at row 1",
		`  sql: "INSERT INTO customers (email) VALUES ('ROW')",`,
		"SQLSTATE[23000] (Connection: mysql, SQL: insert into `customers` (`email`) values (ROW)",
	}
	redactor := new(Redactor).Learning()
	for _, message := range messages {
		want := strings.Replace(message, "ROW", Marker, 1)
		for _, value := range []string{"Ann", `1, O'Neil (the "2nd"). Jr, 40`, "first\n\tsecond", Marker} {
			if got := redactor.Text(strings.Replace(message, "ROW", value, 1)); got != want {
				t.Errorf("with %q:\n got %s\nwant %s", value, got, want)
			}
		}
	}
}

func TestRowsAreMaskedInUnusualPlaces(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"LINE 1: ...ers SET email = 'ann@exa...":                                                               "LINE 1: ...ers SET email = '[redacted]",
		"Failing row contains (1, a truncated mess":                                                            "Failing row contains ([redacted]",
		"Failing row contains (1, Main St\nBerlin).\nnext":                                                     "Failing row contains ([redacted]).\nnext",
		"Key (email, state)=(ann@example.com, completed) already exists.\nvalue: 'ann@example.com', completed": "Key (email, state)=([redacted]) already exists.\nvalue: '[redacted]', completed",
	} {
		if got := WithoutRows(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestErrorsWithoutRowsStay(t *testing.T) {
	t.Parallel()
	const log = `ERROR:  duplicate key value violates unique constraint "customers_email_key"
STATEMENT:  UPDATE customers SET balance = balance - $1 WHERE id = $2
ERROR:  relation "orders" does not exist at character 15
ERROR:  integer out of range
ERROR 1048 (23000): Column 'email' cannot be null
invalid parameters: the list is empty`
	if got := WithoutRows(log); got != log {
		t.Errorf("got %s", got)
	}
}
