// Package rows is the judge of the sweep. It has one rule: the rows that a try has changed must equal those of an undisturbed run. All
// else is an excuse. The package has no clock and does no I/O.
//
// Suppose that three undisturbed orders each insert a row into orders, and lower products.stock by 2. Their ids differ, so Learn masks that
// column: only whether it is empty counts. A try then loses the response to the UPDATE, and the application sends it again. Judge finds
// that products.stock has moved by 4. No excuse applies, so that is damage. A second row in request_log would only be listed.
package rows
