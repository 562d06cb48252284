package child

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"chaosctl/internal/linux/subid"
)

// loanFlag makes a janitor hold a subid.Loan, so that the user gets the files back even if chaosctl is killed. The janitor reads it from
// its lifeline, and responds there with an error as a string.
const loanFlag = "--loan"

// mapping returns the subordinate ids of the sandbox. Only containers need them.
func (o Options) mapping() (m subid.Mapping) {
	if len(o.Images) > 0 {
		m, _ = subid.Find() // without them, a container has one user
	}
	return m
}

// requestLoan returns once a janitor has begun a loan.
func requestLoan(loan subid.Loan, lifeline io.ReadWriter) error {
	request, err := json.Marshal(loan) // without a line end, which the janitor would take for a sign of life
	if err == nil {
		_, err = lifeline.Write(request)
	}
	var failure string
	if err == nil {
		err = json.NewDecoder(lifeline).Decode(&failure)
	}
	if failure != "" {
		return errors.New(failure)
	}
	return err
}

// serveLoan runs in the janitor.
func serveLoan(lifeline io.ReadWriter) (end func() error) {
	var loan subid.Loan
	invalid := json.NewDecoder(lifeline).Decode(&loan)
	end, err := loan.Begin()
	failure := ""
	if err = cmp.Or(invalid, err); err != nil {
		failure = fmt.Sprint("set the owners in an image: ", err)
	}
	_ = json.NewEncoder(lifeline).Encode(failure) // the parent may have been killed
	return end
}
