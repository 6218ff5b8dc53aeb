using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>The round trip of snapshots and of cached states.</summary>
internal static class StateCopies
{
    /// <summary>Writes a state as JSON, if its copy is provably the same.</summary>
    /// <param name="values">The client's serializer.</param>
    /// <param name="state">Only its fields are read.</param>
    /// <param name="twin">The same state, folded separately. Discard it afterwards, because its getters may have changed it.</param>
    /// <param name="problem">Why the result is null.</param>
    public static CopiedState<T>? TryWrite<T>(ValueSerializer values, T state, T? twin, out string problem)
        where T : class
    {
        try
        {
            var copied = new CopiedState<T>(values.WriteUnverified(twin, typeof(T)), values);
            var comparison = new StateComparison();
            var loss = comparison.OfTwins(state, twin!) ?? Compare(comparison, state, copied);
            problem = loss is null ? "" : $"${loss.Path}: {loss.Reason}";
            return loss is null ? copied : null;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The round trip runs the application's getters, constructors and converters.
            problem = cause.Message;
            return null;
        }
    }

    /// <summary>Copies a state field by field, if that copy is provably the same.</summary>
    /// <param name="state">Only its fields are read.</param>
    /// <param name="twin">The same state, folded separately.</param>
    /// <param name="problem">Why the result is null.</param>
    public static ClonedState<T>? TryClone<T>(T state, T twin, out string problem)
        where T : class
    {
        try
        {
            var comparison = new StateComparison();
            var loss = comparison.OfTwins(state, twin);
            var cloned = new ClonedState<T>(twin, comparison.Outside.ToHashSet(ReferenceEqualityComparer.Instance));
            loss ??= comparison.OfCopy(state, cloned.Make());
            problem = loss is null ? "" : $"${loss.Path}: {loss.Reason}";
            return loss is null ? cloned : null;
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // Filling a collection runs the application's comparers.
            problem = cause.Message;
            return null;
        }
    }

    private static ValueLoss? Compare<T>(StateComparison comparison, T state, CopiedState<T> copied)
        where T : class
    {
        var copy = copied.Make();
        return comparison.OfTwins(copy, copied.Make()) ?? comparison.OfCopy(state, copy);
    }
}
