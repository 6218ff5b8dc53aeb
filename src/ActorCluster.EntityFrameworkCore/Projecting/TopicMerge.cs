using System.Runtime.CompilerServices;
using ActorCluster.Client;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Reads several topics as one, by <see cref="Event.OriginalAt"/> and in each topic's order. It first notes where all topics end, and
/// stops at the first event beyond those ends. Any event that was committed before a returned one is then among those that it has read,
/// so it need not wait for an idle topic.
/// </summary>
internal static class TopicMerge
{
    /// <param name="starts">Each topic's part, and the offset after which it goes on.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async IAsyncEnumerable<(ClassProjection Part, Event Event)> ReadAsync(
        IReadOnlyList<(ClassProjection Part, long Position)> starts, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var ends = await Task.WhenAll(starts.Select(start => start.Part.Source.ReadEndAsync(cancellation)));
        var readers = starts.Select(start => start.Part.Cluster.Topics
            .ReadAsync(start.Part.Topic, TopicStart.Offset(start.Position + 1), cancellationToken: cancellation)
            .GetAsyncEnumerator(cancellation)).ToList();
        try
        {
            PriorityQueue<int, (DateTimeOffset, int)> heads = new();
            for (var index = 0; index < readers.Count; index++)
            {
                await AdvanceAsync(index);
            }

            while (heads.TryDequeue(out var next, out _) && readers[next].Current.Offset <= ends[next].LastOffset)
            {
                yield return (starts[next].Part, readers[next].Current);
                await AdvanceAsync(next);
            }

            async Task AdvanceAsync(int index)
            {
                if (await readers[index].MoveNextAsync())
                {
                    heads.Enqueue(index, (readers[index].Current.OriginalAt, index));
                }
            }
        }
        finally
        {
            foreach (var reader in readers)
            {
                await reader.DisposeAsync();
            }
        }
    }
}
