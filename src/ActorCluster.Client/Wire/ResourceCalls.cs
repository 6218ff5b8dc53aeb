using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>Calls that are the same for several kinds of resource.</summary>
internal static class ResourceCalls
{
    public static Task<JsonElement> GetAsync(
        this ClusterCalls calls, string path, CancellationToken cancellation, ReadLevel? level = null) =>
        calls.SendAsync(new ApiRequest(HttpMethod.Get, path, Level: level), Repetition.Read, cancellation);

    /// <summary>Returns null if the resource does not exist.</summary>
    public static Task<JsonElement?> FindAsync(
        this ClusterCalls calls, string path, CancellationToken cancellation, ReadLevel? level = null) =>
        NullIfMissingAsync(() => calls.GetAsync(path, cancellation, level));

    /// <summary>The items of all pages of a list. Each page names the <c>after</c> of the following one in <c>next</c>.</summary>
    /// <param name="calls">The cluster.</param>
    /// <param name="path">The route, with a query string.</param>
    /// <param name="field">The field that has the items.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async IAsyncEnumerable<JsonElement> ListAsync(
        this ClusterCalls calls, string path, string field, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var after = ""; after is not null;)
        {
            var page = await calls.GetAsync($"{path}&after={Uri.EscapeDataString(after)}", cancellation).ConfigureAwait(false);
            foreach (var item in page.GetProperty(field).EnumerateArray())
            {
                cancellation.ThrowIfCancellationRequested();
                yield return item;
            }

            after = page.Text("next");
        }
    }

    /// <summary>Returns false if the resource does not exist.</summary>
    public static async Task<bool> DeleteAsync(this ClusterCalls calls, string path, CancellationToken cancellation) =>
        await NullIfMissingAsync(() => calls.SendAsync(new ApiRequest(HttpMethod.Delete, path), Repetition.Idempotent, cancellation))
            .ConfigureAwait(false) is not null;

    private static async Task<JsonElement?> NullIfMissingAsync(Func<Task<JsonElement>> send)
    {
        try
        {
            return await send().ConfigureAwait(false);
        }
        catch (ActorClusterException e) when (e.Code == ErrorCodes.NotFound)
        {
            return null;
        }
    }
}
