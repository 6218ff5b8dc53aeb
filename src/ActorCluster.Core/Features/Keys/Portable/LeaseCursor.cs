using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Portable;

/// <summary>
/// Writes out the leases and alarms as they were at this cursor's making. The keys of a lease name it themselves.
/// <code>
/// record := 0 last-stamp | 1 id ttl-seconds stamp | 2 member-id alarm-kind
/// </code>
/// </summary>
internal sealed class LeaseCursor(KvStore store, bool isCheckpoint) : IRecordSource
{
    private const byte LastStamp = 0;
    private const byte Lease = 1;
    private const byte Alarm = 2;

    private readonly IStoreSnapshot? _rows = isCheckpoint ? null : store.Rows.Snapshot();
    private readonly IReadOnlyList<KeyAlarm> _alarms = store.Alarms;
    private readonly long _lastStamp = store.Leases.LastStamp;
    private IEnumerator<KeyLease>? _leases;

    /// <inheritdoc/>
    public bool IsUnused => _lastStamp == 0 && _alarms.Count == 0;

    public static void Read(ref CompactReader reader, LeaseTable table, List<KeyAlarm> alarms)
    {
        switch (reader.Octet())
        {
            case LastStamp:
                table.LastStamp = reader.Number();
                break;
            case Lease:
                table.Put(new KeyLease(reader.Number(), reader.Number(), reader.Number()));
                break;
            case Alarm:
                alarms.Add(new KeyAlarm((ulong)reader.Number(), (int)reader.Number()));
                break;
            case var other:
                throw new FormatException($"a record of leases begins with {other}");
        }
    }

    /// <inheritdoc/>
    public bool Write(RecordWriter block, int size)
    {
        while (_rows is not null && (_leases ??= LeaseTable.All(_rows).GetEnumerator()).MoveNext())
        {
            var lease = _leases.Current;
            block.Numbers(Lease, lease.Id, lease.TtlSeconds, lease.Stamp);
            if (block.Length >= size)
            {
                return true;
            }
        }

        block.Numbers(LastStamp, _lastStamp);
        foreach (var alarm in _alarms)
        {
            block.Numbers(Alarm, (long)alarm.MemberId, alarm.Kind);
        }

        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _leases?.Dispose();
        _rows?.Dispose();
    }
}
