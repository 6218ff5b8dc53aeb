namespace ActorCluster.Core.Kv;

/// <summary>An alarm that a client has raised.</summary>
/// <param name="MemberId">The member that it names.</param>
/// <param name="Kind">Numbered as on etcd's wire.</param>
internal readonly record struct KeyAlarm(ulong MemberId, int Kind);

/// <summary>Raises or clears an alarm.</summary>
internal sealed record SetAlarm(KeyAlarm Alarm, bool IsRaised) : KvOperation;

/// <param name="WasRaised">Whether the alarm was raised before.</param>
internal sealed record AlarmResult(bool WasRaised) : KvResult;

/// <summary>A question that <see cref="KvStore.Ask"/> answers.</summary>
internal abstract record KvQuery : Query;

/// <summary>Asks for every version that a read up to a revision can see.</summary>
internal sealed record VersionsQuery(Revision Through) : KvQuery;

/// <param name="Versions">By key, then by revision. The same at every node that has the same compaction.</param>
/// <param name="Through">The last revision in it.</param>
/// <param name="Compacted">The last compaction; 0 for none.</param>
internal sealed record VersionsQueryResult(IReadOnlyList<KeyValue> Versions, Revision Through, Revision Compacted) : QueryResult;
