using System.Text.Json;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Objects;

/// <summary>The archive's small objects are JSON, so the names of their records' properties are a stored format.</summary>
internal static class JsonObjects
{
    public static Task<bool> CreateJsonAsync<T>(this IObjectStore store, string name, T value, CancellationToken cancellation) =>
        store.CreateAsync(name, JsonSerializer.SerializeToUtf8Bytes(value), cancellation);

    public static async Task<T?> FindJsonAsync<T>(this IObjectStore store, string name, CancellationToken cancellation)
        where T : class =>
        await store.GetAsync(name, cancellation) is { } bytes ? JsonSerializer.Deserialize<T>(bytes) : null;

    public static async Task<T> RequireJsonAsync<T>(this IObjectStore store, string name, CancellationToken cancellation) =>
        JsonSerializer.Deserialize<T>(await store.RequireAsync(name, cancellation))!;
}
