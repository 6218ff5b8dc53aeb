namespace ActorCluster.Core.Shared;

/// <summary>
/// The state of one counter, flag, set or map. Every node changes its own copy, and copies are merged: in any order and any number of
/// times, with the same result. Immutable.
/// </summary>
internal abstract class SharedState : IEquatable<SharedState>
{
    /// <summary>Both states together.</summary>
    /// <exception cref="ArgumentException">The other one is of another kind.</exception>
    public abstract SharedState Merge(SharedState other);

    /// <summary>The state as it is stored and sent; equal states have equal bytes.</summary>
    public byte[] ToBytes() => CompactWriter.Encode(this, static (ref writer, state) => state.Write(ref writer));

    /// <summary>How many bytes <see cref="ToBytes"/> gives.</summary>
    public int Size()
    {
        var counting = CompactWriter.Counting();
        Write(ref counting);
        return counting.Length;
    }

    /// <summary>The estimated size in a node's heap.</summary>
    internal virtual long HeapBytes => 1024 + (2L * Size());

    /// <summary>Reads what <see cref="ToBytes"/> has written.</summary>
    /// <exception cref="FormatException">The bytes are no state.</exception>
    public static SharedState Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        return reader.Octet() switch
        {
            CounterState.Kind => CounterState.Read(ref reader),
            FlagState.Kind => FlagState.Enabled,
            EntriesState.Kind => EntriesState.Read(ref reader),
            var kind => throw new FormatException($"its kind, {kind}, is not known"),
        };
    }

    /// <inheritdoc />
    public bool Equals(SharedState? other) =>
        ReferenceEquals(this, other) || (other is not null && ToBytes().AsSpan().SequenceEqual(other.ToBytes()));

    /// <inheritdoc />
    public sealed override bool Equals(object? obj) => Equals(obj as SharedState);

    /// <inheritdoc />
    public sealed override int GetHashCode() => StableId.Of(ToBytes()).GetHashCode();

    private protected abstract void Write(ref CompactWriter writer);

    private protected static T Same<T>(SharedState other)
        where T : SharedState => other as T ?? throw new ArgumentException($"{other.GetType().Name} is no {typeof(T).Name}", nameof(other));
}

/// <summary>A flag that was enabled. It stays so; a flag that was not has no state.</summary>
internal sealed class FlagState : SharedState
{
    internal const byte Kind = 2;

    /// <summary>The only state.</summary>
    public static readonly FlagState Enabled = new();

    private FlagState()
    {
    }

    /// <inheritdoc />
    public override SharedState Merge(SharedState other) => Same<FlagState>(other);

    private protected override void Write(ref CompactWriter writer) => writer.Octet(Kind);
}
