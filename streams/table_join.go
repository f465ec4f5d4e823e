package streams

import "odradek/streams/internal/table"

// JoinTable joins each record with the current row of its key. The result has the record's
// timestamp; updates of the table emit nothing. Records with a null key or without a row are
// dropped. For null values, see [Stream].
//
// In a [Versioned] table, the row is the one that was valid at the record's timestamp.
//
// The inputs must be co-partitioned. If the stream's key may have changed, it passes through the
// internal topic <application>-<name>-repartition, with the table's key codec.
func JoinTable[K, L, R, Out any](
	s *Stream[K, L], t *Table[K, R], name string, join func(L, R) Out,
) *Stream[K, Out] {
	return joinTable(s, t, name, table.Inner("JoinTable", join))
}

// LeftJoinTable is [JoinTable], but passes nil if the key is null or has no row.
func LeftJoinTable[K, L, R, Out any](
	s *Stream[K, L], t *Table[K, R], name string, join func(L, *R) Out,
) *Stream[K, Out] {
	return joinTable(s, t, name, table.Left("LeftJoinTable", join))
}

func joinTable[K, L, R, Out any](
	s *Stream[K, L], t *Table[K, R], name string, j *table.Joiner[L, R, Out],
) *Stream[K, Out] {
	s.topology.requireFunc(j.Kind, j.Valid)
	if t.rows.HidesVersions() {
		s.topology.builder.Errorf("%s: a join of tables has no versions, although its input is "+
			"Versioned; join the stream with each table in turn, or call Materialize on the joined "+
			"table to use its latest rows", j.Kind)
	}
	in := s.WithCodecs(t.rows.Codecs.Key, nil).partitioned(j.Kind, name, j.IsInner())
	placedWith := s.codecs.Key
	if s.rekeyed {
		placedWith = in.codecs.Key
	}
	return derive(in, table.JoinByKey(in.port, placedWith, t.rows, j), false)
}

// JoinTables returns a view with a row for each key that both tables have. An update of either side
// updates the result, with the later of the two timestamps. The tables must be co-partitioned.
//
// A join of two views of the same table repeats updates, so [GroupTableBy] accepts it only after
// [Table.Materialize]. [MapTableValues] can often replace such a join.
func JoinTables[K, L, R, Out any](
	left *Table[K, L], right *Table[K, R], join func(L, R) Out,
) *Table[K, Out] {
	return joinTables(left, right, table.Inner("JoinTables", join))
}

// LeftJoinTables is [JoinTables] with a row for each key of left. A missing right value is nil.
func LeftJoinTables[K, L, R, Out any](
	left *Table[K, L], right *Table[K, R], join func(L, *R) Out,
) *Table[K, Out] {
	return joinTables(left, right, table.Left("LeftJoinTables", join))
}

// OuterJoinTables is [JoinTables] with a row for each key of either table. A missing value is nil.
func OuterJoinTables[K, L, R, Out any](
	left *Table[K, L], right *Table[K, R], join func(*L, *R) Out,
) *Table[K, Out] {
	return joinTables(left, right, table.Outer("OuterJoinTables", join))
}

func joinTables[K, L, R, Out any](
	left *Table[K, L], right *Table[K, R], j *table.Joiner[L, R, Out],
) *Table[K, Out] {
	left.topology.requireFunc(j.Kind, j.Valid)
	return deriveTable(left, table.Join(left.rows, right.rows, j))
}

// JoinForeignKey joins each left row with the right row that it references, and keeps the results
// in the named store under the left key. ForeignKey must be pure, and returns false for a row that
// references nothing. An update of a right row updates all rows that reference it, in one
// transaction. The tables may have different partition counts.
//
// The join adds the store <name>-subscriptions and the repartition topics <name>-subscriptions and
// <name>-responses. Results pass through both topics, and are skipped if the left row changes
// meanwhile. The right table must be partitioned as by [Stream.Repartition].
func JoinForeignKey[K, L, F, R, Out any](
	left *Table[K, L], right *Table[F, R], name string,
	foreignKey func(K, L) (F, bool), join func(L, R) Out, codec Codec[Out],
) *Table[K, Out] {
	return joinForeignKey(left, right, name, foreignKey, table.Inner("JoinForeignKey", join), codec)
}

// LeftJoinForeignKey is [JoinForeignKey] with a row for each key of left. It passes nil if the row
// references nothing or references a right row that does not exist.
func LeftJoinForeignKey[K, L, F, R, Out any](
	left *Table[K, L], right *Table[F, R], name string,
	foreignKey func(K, L) (F, bool), join func(L, *R) Out, codec Codec[Out],
) *Table[K, Out] {
	return joinForeignKey(left, right, name, foreignKey, table.Left("LeftJoinForeignKey", join), codec)
}

func joinForeignKey[K, L, F, R, Out any](
	left *Table[K, L], right *Table[F, R], name string,
	foreignKey func(K, L) (F, bool), j *table.Joiner[L, R, Out], codec Codec[Out],
) *Table[K, Out] {
	t := left.topology
	t.requireFunc(j.Kind, j.Valid && foreignKey != nil)
	requireGivenCodec(t, j.Kind, codec)
	left.requireValueCodec(j.Kind)
	right.requireValueCodec(j.Kind)
	join := table.ForeignKeyJoin[K, L, F, R, Out]{
		Left: left.rows, Right: right.rows, ForeignKey: foreignKey, Joiner: j,
		Result: addStorage(t, name, left.rows.Codecs.Key, codec, nil),
	}
	return &Table[K, Out]{t, join.Build()}
}
