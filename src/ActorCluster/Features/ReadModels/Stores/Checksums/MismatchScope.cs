namespace ActorCluster.ReadModels;

/// <summary>While it lasts, this thread's reads through <see cref="ChecksumVfs"/> count wrong checksums instead of failing.</summary>
internal sealed class MismatchScope : IDisposable
{
    [ThreadStatic]
    private static MismatchScope? _current;

    private readonly MismatchScope? _outer = _current;

    public MismatchScope() => _current = this;

    public static MismatchScope? Current => _current;

    /// <summary>Pages of the main file get the checksum of their present content, and are not counted.</summary>
    public bool AcceptsChanges { get; init; }

    public int Count { get; set; }

    public void Dispose() => _current = _outer;
}
