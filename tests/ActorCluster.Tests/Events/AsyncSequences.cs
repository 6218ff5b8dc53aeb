namespace ActorCluster.Tests.Events;

/// <summary>.NET and a package that Akka.Persistence.Sql brings both have these, which makes every call of theirs ambiguous.</summary>
internal static class AsyncSequences
{
    public static async IAsyncEnumerable<T> Take<T>(this IAsyncEnumerable<T> source, int count)
    {
        await using var items = source.GetAsyncEnumerator();
        while (count-- > 0 && await items.MoveNextAsync())
        {
            yield return items.Current;
        }
    }

    public static async ValueTask<T> FirstAsync<T>(this IAsyncEnumerable<T> source)
    {
        await using var items = source.GetAsyncEnumerator();
        return await items.MoveNextAsync() ? items.Current : throw new InvalidOperationException("the sequence is empty");
    }
}
