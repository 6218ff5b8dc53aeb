using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;

namespace ActorCluster.Registers;

/// <summary>
/// A file that holds a backup's registers from the founding until the acceptor has journaled them. Every founder begins as if it had
/// accepted them in the first era, under one ballot below all real ones.
/// </summary>
internal sealed class RestoredRegisters(string folder)
{
    private static readonly Ballot Restored = new(0, new NodeId("restore"), 0);

    private readonly string _path = Path.Combine(folder, "restored-registers");

    public bool Exists => File.Exists(_path);

    public void Write(IEnumerable<SideRecord> records, Configuration founders)
    {
        List<SideRecord> all = [.. records.Where(record => record.Kind is SideKind.Register or SideKind.RegisterFloor)];
        if (all.Count == 0)
        {
            return;
        }

        var era = Era.Of(new LogIndex(1), founders);
        var floor = new Floor(Ballot.Zero, all.Find(record => record.Kind == SideKind.RegisterFloor)?.Version ?? 0);
        using var file = OwnerOnly.OpenFile(_path, FileMode.Create);
        using var writer = new BinaryWriter(file);
        foreach (var (_, name, version, data) in all.Where(record => record.Kind == SideKind.Register))
        {
            Write(writer, new PaxosEvent.Stored(name, Restored, new(Restored, new(version, data, [], Ballot.Zero))));
        }

        Write(writer, new PaxosEvent.Standing(new Eras(era.Index, [era]), floor));
        file.FlushToDisk();
        DiskFlush.FlushFolder(folder);
    }

    /// <summary>The era comes last, so an acceptor that knows one has all the registers.</summary>
    /// <exception cref="IOException">The file is damaged.</exception>
    public IEnumerable<PaxosEvent> Read()
    {
        using var reader = new BinaryReader(File.OpenRead(_path));
        for (PaxosEvent? last = null; last is not PaxosEvent.Standing;)
        {
            var (checksum, length) = (reader.ReadUInt64(), reader.ReadUInt32());
            var bytes = reader.ReadBytes((int)Math.Min(length, reader.BaseStream.Length));
            var content = new CompactReader(StableId.Of(bytes) == checksum ? bytes : throw new IOException($"{_path} is damaged"));
            yield return last = PaxosCoding.ReadEvent(ref content);
        }
    }

    public void Delete() => DiskNames.Delete(_path);

    private static void Write(BinaryWriter writer, PaxosEvent journalEvent)
    {
        var bytes = CompactWriter.Encode(journalEvent, PaxosCoding.Write);
        writer.Write(StableId.Of(bytes));
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }
}
