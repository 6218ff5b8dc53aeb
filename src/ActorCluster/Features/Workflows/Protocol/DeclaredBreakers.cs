using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Grpc;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Reads the header with a worker's breakers: a <see cref="BreakerDeclaration"/> for each activity's name.</summary>
internal static class DeclaredBreakers
{
    private static readonly JsonSerializerOptions Complete = new(JsonSerializerOptions.Web) { RespectRequiredConstructorParameters = true };

    /// <param name="header">Empty if the worker declares none.</param>
    /// <param name="space">The named space; null for the default one.</param>
    /// <param name="instance">The worker's instance.</param>
    /// <exception cref="GrpcException">The header is invalid.</exception>
    public static List<DeclaredBreaker> Parse(string header, string? space, string instance)
    {
        try
        {
            var declared = header == "" ? [] : JsonSerializer.Deserialize<Dictionary<string, BreakerDeclaration>>(header, Complete);
            return
            [
                .. from each in declared ?? []
                   let rule = each.Value
                   let name = DeclaredBreaker.NameOf(space, each.Key, instance)
                   select new DeclaredBreaker(each.Key, name, rule.TimeoutMs, rule.MaxFailures, rule.ResetAfterMs, rule.MaxResetAfterMs),
            ];
        }
        catch (JsonException wrong)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the header {WorkerProtocol.BreakersHeader}: {wrong.Message}");
        }
    }
}
