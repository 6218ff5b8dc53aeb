using ActorCluster.Client;
using ActorCluster.Client.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Instances;

/// <summary>Fetches each page of a query in the <see cref="SpaceScope"/> in which the query was made, whichever code reads it.</summary>
internal sealed class ScopedPages<T>(AsyncPageable<T> source) : AsyncPageable<T>
    where T : notnull
{
    private readonly SpaceScope.Frame? _scope = SpaceScope.Active;

    public override IAsyncEnumerable<Page<T>> AsPages(string? continuationToken = null, int? pageSizeHint = null)
    {
        using var entered = SpaceScope.Activate(_scope);
        return new ScopedSequence<Page<T>>(source.AsPages(continuationToken, pageSizeHint));
    }
}
