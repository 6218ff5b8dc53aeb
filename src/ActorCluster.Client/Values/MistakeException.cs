using ActorCluster.Client.Legacy.Values;

namespace ActorCluster.Client.Values;

/// <summary>The client has found a bug in the application's code. It is never a refusal, whatever classes are declared.</summary>
internal sealed class MistakeException(string message, Exception? cause = null) : InvalidOperationException(message, cause)
{
    /// <summary>Code has gone on after an exception of one of its commit's decisions.</summary>
    public static MistakeException Doomed(Exception thrown) => new(
        $"a decision has thrown {thrown.GetType().Name} ({thrown.Message}), so nothing of its commit is stored. Await each UpdateAsync, "
        + "and let its exception end the function or the handler. To go on after a refusal that AddRefusal declares, call TryUpdateAsync",
        thrown);

    /// <summary>Throws, unless the calling flow belongs to a workflow that began before this guard existed.</summary>
    /// <param name="mistake">Empty for none.</param>
    public static void ThrowIfAny(string mistake)
    {
        if (mistake.Length > 0 && !EarlierDefaults.OfFlow.HasNarrowGuards)
        {
            throw new MistakeException(mistake);
        }
    }
}
