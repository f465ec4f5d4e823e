// Package volume reports the size and usage of a file system.
//
// Network and FUSE file systems fill the fields of statfs(2) with whatever their server offers. A
// figure that cannot be true is reported as unknown, so that no caller takes it for a shortage.
package volume
