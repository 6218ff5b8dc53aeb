namespace ActorCluster.ReadModels;

/// <summary>While it lasts, this thread's reads through <see cref="ChecksumVfs"/> record wrong checksums instead of failing.</summary>
internal sealed class MismatchScope : IDisposable
{
    [ThreadStatic]
    private static MismatchScope? _current;

    private readonly MismatchScope? _outer = _current;

    public MismatchScope() => _current = this;

    public static MismatchScope? Current => _current;

    /// <summary>Chooses, by their offsets, the pages that get the checksum of their present content instead.</summary>
    public Func<long, bool> Accepts { get; init; } = _ => false;

    /// <summary>The offsets of pages in the main file.</summary>
    public HashSet<long> Pages { get; } = [];

    public bool IsLogDamaged { get; set; }

    public bool HasAny => IsLogDamaged || Pages.Count > 0;

    public void Dispose() => _current = _outer;
}
