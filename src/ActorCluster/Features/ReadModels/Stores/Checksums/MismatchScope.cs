namespace ActorCluster.ReadModels.Stores.Checksums;

/// <summary>While it lasts, this thread's reads through <see cref="ChecksumVfs"/> record wrong checksums instead of failing.</summary>
internal sealed class MismatchScope : IDisposable
{
    [ThreadStatic]
    private static MismatchScope? _current;

    private readonly MismatchScope? _outer = _current;

    public MismatchScope() => _current = this;

    public static MismatchScope? Current => _current;

    /// <summary>Chooses, by their numbers, the pages that get the checksum of their present content instead.</summary>
    public Func<uint, bool> Accepts { get; init; } = _ => false;

    public HashSet<uint> Pages { get; } = [];

    /// <summary>Another program's <c>VACUUM</c> leaves all pages without checksums. Nothing else does that to the first page.</summary>
    public bool IsVacuumed { get; private set; }

    public bool HasAny => Pages.Count > 0;

    public void Record(ReadOnlySpan<byte> page, uint number)
    {
        Pages.Add(number);
        IsVacuumed |= number == PageChecksums.FirstPage && PageChecksums.IsMissing(page);
    }

    public void Dispose() => _current = _outer;
}
