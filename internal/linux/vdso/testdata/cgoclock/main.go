// Cgoclock prints the wall clock of Go and of C for each byte that it reads.
package main

/*
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>

static long long microseconds(void) {
	struct timeval t;
	gettimeofday(&t, NULL);
	return t.tv_sec * 1000000LL + t.tv_usec;
}
*/
import "C"

import (
	"fmt"
	"os"
	"time"
)

func main() {
	for input := make([]byte, 1); ; {
		if _, err := os.Stdin.Read(input); err != nil {
			return
		}
		fmt.Println(time.Now().UnixNano(), C.microseconds()*1000, C.time(nil))
	}
}
