package streamstest_test

// This file has the application's own functions, which both the library and the batch computation
// call. Each one panics if it receives a value that no input has.

import (
	"fmt"
	"strconv"
	"strings"
)

func genuine(value int64) int64 {
	if value == 0 || value == deleted {
		panic("a callback has received an invented value")
	}
	return value
}

func isCommon(_ string, value int64) bool { return genuine(value)%4 != 0 }

func isRare(key string, value int64) bool { return !isCommon(key, value) }

func scramble(value int64) int64 { return 1 + genuine(value)*7%1009 }

// split returns up to two values.
func split(value int64) []int64 { return []int64{value, value + 1}[:genuine(value)%3] }

// combine is the result of a join, and a fold whose result depends on the order.
func combine(l, r int64) int64 { return 1 + (genuine(l)*131+genuine(r)+1000)%1_000_003 }

func combineLeft(l int64, r *int64) int64 { return combine(l, orAbsent(r)) }

func combineOuter(l, r *int64) int64 { return combine(orAbsent(l), orAbsent(r)) }

func orAbsent(value *int64) int64 {
	if value == nil {
		return absent
	}
	return *value
}

// These are folds, which start from 0.

func count(total, _ int64) int64 { return total + 1 }

func sum(total, value int64) int64 { return total + genuine(value) }

func chain(total, value int64) int64 { return combine(total+1, value) }

// keySpace is the number of keys that all topics of an application share.
type keySpace int64

func (n keySpace) key(number int64) string { return fmt.Sprint("key-", number%int64(n)) }

// next gives different keys different results.
func (n keySpace) next(key string) string {
	number, _ := strconv.ParseInt(strings.TrimPrefix(key, "key-"), 10, 64)
	return n.key(number + 1)
}

func (n keySpace) ofValue(_ string, value int64) string { return n.key(genuine(value)) }
