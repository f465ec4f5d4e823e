package catalog

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/connect/postgres/internal/connection"
)

// The lines of a publication's comment. They hold what connectors must know about each other.
const (
	// managedComment marks a publication that a connector created.
	managedComment = "Created by the Odradek PostgreSQL source"
	// replacesPrefix precedes the OID of a publication that this one replaced without a gap.
	replacesPrefix = "Odradek: replaces publication "
)

// claimPrefix precedes the owner of a slot. A slot itself cannot have a comment.
func claimPrefix(slot string) string { return "Odradek: slot " + slot + " belongs to " }

// IsManaged reports whether a connector created the publication.
func (p Publication) IsManaged() bool { return strings.HasPrefix(p.Comment, managedComment) }

// Predecessor returns the OID of the publication that p replaced without a gap, or 0.
func (p Publication) Predecessor() uint32 {
	oid, _ := strconv.ParseUint(lineAfter(p.Comment, replacesPrefix), 10, 32) // 0 without the line
	return uint32(oid)
}

// ClaimedByAnother reports whether the database's publications name only other owners for a slot.
func (m *PublicationManager) ClaimedByAnother(
	ctx context.Context, slot, owner string,
) (bool, error) {
	rows, err := Query[Publication](ctx, m.Conn,
		"SELECT obj_description(oid, 'pg_publication') AS comment FROM pg_publication")
	var owners []string
	for _, p := range rows {
		if name := lineAfter(p.Comment, claimPrefix(slot)); name != "" {
			owners = append(owners, name)
		}
	}
	return owners != nil && !slices.Contains(owners, owner), err
}

// Claim records the owner of a slot, if the role may comment on the publication.
func (m *PublicationManager) Claim(ctx context.Context, slot, owner string) error {
	return m.setLine(ctx, claimPrefix(slot), owner)
}

// setLine replaces the comment's line with a prefix, if the role may. An empty value deletes it.
func (m *PublicationManager) setLine(ctx context.Context, prefix, value string) (err error) {
	defer func() { err = errors.Join(err, m.Conn.Exec(ctx, "COMMIT").Close()) }()
	if err := m.Conn.Exec(ctx, "BEGIN; "+serializeConnectors).Close(); err != nil {
		return err
	}
	p, err := readPublication(ctx, m.Conn, m.Name)
	if err != nil || !p.Owned || lineAfter(p.Comment, prefix) == value {
		return err
	}
	lines := slices.DeleteFunc(strings.Split(p.Comment, "\n"),
		func(line string) bool { return strings.HasPrefix(line, prefix) })
	if value != "" {
		lines = append(lines, prefix+value)
	}
	text := strings.Join(lines, "\n")
	return m.Conn.Exec(ctx, m.comment(strings.TrimSpace(text))).Close()
}

func (m *PublicationManager) comment(text string) string {
	return "COMMENT ON PUBLICATION " + connection.Quote(m.Name) +
		" IS E'" + strings.NewReplacer("'", "''", `\`, `\\`).Replace(text) + "'"
}

func lineAfter(comment, prefix string) string {
	for line := range strings.SplitSeq(comment, "\n") {
		if rest, found := strings.CutPrefix(line, prefix); found {
			return rest
		}
	}
	return ""
}
