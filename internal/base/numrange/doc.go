// Package numrange parses ranges of numbers, such as the seeds "1-200".
package numrange
