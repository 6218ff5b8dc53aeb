using ActorCluster.Core.Spaces;

namespace ActorCluster.Backups;

/// <summary>The spaces that a backup holds.</summary>
/// <param name="Names">The first is the one that a restore makes the default space.</param>
internal sealed record BackupSpaces(IReadOnlyList<string> Names)
{
    /// <summary>Whether the backup is that of one named space, and not of a cluster.</summary>
    public bool IsSingle => Names[0] != Space.Default;

    /// <param name="blocks">A backup's side records, with or without its state.</param>
    public static BackupSpaces In(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        List<string> names = [Space.Default];
        foreach (var record in blocks.Where(block => block.Span is [(byte)SideKind.Space, ..]).Select(SideRecord.Decode))
        {
            if (record.NamesSingleSpace)
            {
                names[0] = record.Name;
            }
            else if (record.Name != names[^1])
            {
                names.Add(record.Name);
            }
        }

        return new(names);
    }

    public override string ToString() =>
        IsSingle ? $"only {Names[0]}, which restores as the default space of a new cluster" : string.Join(", ", Names);
}
