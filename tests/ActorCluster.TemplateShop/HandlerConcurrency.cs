using ActorCluster.Client;
using ActorCluster.Hosting;

/// <summary>
/// Changes the concurrency of the template's consumer without a change of its files. They are in the global namespace, so the compiler
/// prefers this <c>AddConsumer</c> to the library's.
/// </summary>
internal static class HandlerConcurrency
{
    /// <summary>Null keeps the template's setting.</summary>
    public static int? Requested { get; set; }

    /// <summary>Null until the template has registered its consumer.</summary>
    public static int? Registered { get; private set; }

    public static IServiceCollection AddConsumer<THandler>(
        this IServiceCollection services, string group, Action<TopicConsumerOptions>? configure = null)
        where THandler : class => ActorClusterConsumerServices.AddConsumer<THandler>(services, group, options =>
    {
        configure?.Invoke(options);
        options.Concurrency = Requested ?? options.Concurrency;
        Registered = options.Concurrency;
    });
}
