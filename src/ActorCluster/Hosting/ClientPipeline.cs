using ActorCluster.Access;
using ActorCluster.Grpc;
using ActorCluster.Grpc.DurableTask;
using ActorCluster.Http;
using ActorCluster.Http.Commits;
using ActorCluster.Page;
using ActorCluster.Spaces;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Hosting;

/// <summary>The middleware, routes and gRPC services that answer a node's clients, over the network and in-process alike.</summary>
internal static class ClientPipeline
{
    private const int OverheadBytes = 64 * 1024;

    public static int MaxBodyBytes(Replica replica) => replica.Settings.Requests.MaxBytes + OverheadBytes;

    public static WebApplicationBuilder CreateBareBuilder()
    {
        // The other builders watch the working directory for changed settings: every write of a journal in it would wake a thread.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, OwnedLifetime>().AddRoutingCore();
        return builder;
    }

    public static WebApplicationBuilder CreateBuilder(Replica replica)
    {
        var builder = CreateBareBuilder();
        GrpcServices.Add(builder.Services, replica, MaxBodyBytes(replica));
        return builder;
    }

    public static WebApplication Build(WebApplicationBuilder builder, Replica replica)
    {
        var (settings, largest) = (replica.Settings, MaxBodyBytes(replica));
        var web = builder.Build();
        var answers = new AnswerLimit(settings.Memory.JsonBytes);
        var grpc = new GrpcEndpoint(
            KvService.Of(replica), KvService.ReadsOf(replica), largest, replica.Node.Uploads, answers, replica.System.Log,
                replica.Metrics.Grpc);
        web.Use(new CrossSiteGuard(settings.Auth.TrustedOrigins).PassAsync);
        if (replica.Spaces is { } spaces)
        {
            Spaces.HttpRelay.Offer(replica);
            web.Use(new Spaces.SpaceRouter(spaces).PassAsync);
        }

        web.Use(JsonGateway.AnswerAsync);
        web.Use(new GrpcGuard(replica, largest).PassAsync);
        web.Use((context, next) => GrpcEndpoint.Takes(context.Request) ? grpc.AnswerAsync(context) : next(context));
        web.Use(new ResponseEndpoint(replica, answers, WorkflowCommits.Read).PassAsync);
        web.UseRouting();
        HttpApi.Map(web, replica);
        PageRoutes.Map(web, replica, ownsRoot: true);
        web.Use(new HttpGuard(replica).PassAsync);
        GrpcServices.Map(web);
        return web;
    }

    /// <summary>Leaves the signals to the process. The default lifetime would catch them and end only the streams.</summary>
    private sealed class OwnedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
