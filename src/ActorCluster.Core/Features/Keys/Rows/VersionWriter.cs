using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Rows;

/// <summary>Writes versions into the <see cref="KeyTables"/>.</summary>
internal sealed class VersionWriter(IStore store)
{
    private const int MaxNumberBytes = 100;

    private readonly StoreKey _key = new();

    /// <summary>Gives a key its next version.</summary>
    /// <returns>The version's pair, with the row's own copy of the key and the value.</returns>
    public KeyValue Add(in KeyVersion version, KeyVersion? previous)
    {
        var stored = WriteChange(version, previous?.Position);
        WriteIndex(version);
        if (previous is { } replaced)
        {
            WriteIndex(replaced with { Until = version.Pair.ModRevision });
        }

        if (version.Pair.IsDeletion)
        {
            store.Delete(KeyTables.Live, version.Key.Span);
        }

        MoveToLease(version.Key.Span, previous?.Pair.Lease ?? 0, version.Pair.Lease);
        return stored;
    }

    public KeyValue WriteChange(in KeyVersion version, ChangePosition? previous)
    {
        Span<byte> numbers = stackalloc byte[MaxNumberBytes];
        var writer = CompactWriter.Into(numbers);
        writer.Number(previous?.Revision.Value ?? 0);
        writer.Number(previous?.Place ?? 0);
        writer.Number(version.Key.Length);
        var keyStart = writer.Length;
        KeyTables.WriteEntry(ref writer, version);

        var pair = version.Pair;
        var row = new byte[writer.Length + pair.Key.Length + pair.Value.Length];
        numbers[..keyStart].CopyTo(row);
        pair.Key.Span.CopyTo(row.AsSpan(keyStart));
        numbers[keyStart..writer.Length].CopyTo(row.AsSpan(keyStart + pair.Key.Length));
        pair.Value.Span.CopyTo(row.AsSpan(^pair.Value.Length));
        store.Share(KeyTables.Changes, _key.Clear().At(version.Position), row);
        return pair with { Key = row.AsMemory(keyStart, pair.Key.Length), Value = row.AsMemory(^pair.Value.Length) };
    }

    public void WriteIndex(in KeyVersion version)
    {
        Span<byte> row = stackalloc byte[MaxNumberBytes];
        var writer = CompactWriter.Into(row);
        KeyTables.WriteEntry(ref writer, version);
        if (version.Until == KeyVersion.Never)
        {
            store.Put(KeyTables.Live, version.Key.Span, row[..writer.Length]);
            return;
        }

        writer.Number(version.Until.Value);
        store.Put(KeyTables.Past, _key.Clear().Bytes(version.Key.Span).At(version.Position), row[..writer.Length]);
    }

    /// <summary>Moves a key from one lease to another; 0 stands for none.</summary>
    public void MoveToLease(ReadOnlySpan<byte> key, long from, long to)
    {
        if (from != to && from != 0)
        {
            store.Delete(KeyTables.LeaseKeys, _key.Clear().Number(from).Raw(key));
        }

        if (from != to && to != 0)
        {
            store.Put(KeyTables.LeaseKeys, _key.Clear().Number(to).Raw(key), []);
        }
    }

    public void MarkUnordered(Revision revision) => store.Put(KeyTables.Unordered, _key.Clear().Number(revision.Value), []);

    /// <summary>Removes a replaced version or a deletion. Returns null if there is none at this position.</summary>
    public KeyVersion? RemovePast(ReadOnlyMemory<byte> key, ChangePosition position)
    {
        if (store.Get(KeyTables.Past, _key.Clear().Bytes(key.Span).At(position)) is not { } row)
        {
            return null;
        }

        store.Delete(KeyTables.Past, _key);
        store.Delete(KeyTables.Changes, _key.Clear().At(position));
        return KeyTables.ReadPast(key, row);
    }
}
