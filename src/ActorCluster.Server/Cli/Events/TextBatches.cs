using System.Runtime.CompilerServices;

namespace ActorCluster.Server.Cli;

/// <summary>Puts texts together that are there at the same time, so that a file of them needs few requests. None waits for the next one.</summary>
internal static class TextBatches
{
    private const int MaxCount = 500;
    private const int MaxLength = 256 << 10;

    /// <summary>The batches, in the order of the texts. An exception comes behind the texts before it.</summary>
    public static async IAsyncEnumerable<IReadOnlyList<string>> ReadAsync(
        IAsyncEnumerable<string> texts, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Not disposed: while it waits for a text it cannot be, and a caller may leave at any time.
        var source = texts.GetAsyncEnumerator(cancellation);
        var (batch, length) = (new List<string>(), 0);
        while (true)
        {
            var next = source.MoveNextAsync();
            if (batch.Count > 0 && !next.IsCompletedSuccessfully)
            {
                yield return batch;
                (batch, length) = ([], 0);
            }

            if (!await next)
            {
                break;
            }

            if (batch.Count == MaxCount || (batch.Count > 0 && length + source.Current.Length > MaxLength))
            {
                yield return batch;
                (batch, length) = ([], 0);
            }

            batch.Add(source.Current);
            length += source.Current.Length;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}
