using System.Security.Cryptography;
using System.Text;
using ActorCluster.Workflows.Instances;
using DurableTask.Core.Exceptions;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows.Calls;

/// <summary>
/// Starts an instance under an ID that runs once. The start's reuse policy replaces nothing. If the ID is taken, the instance is read to
/// tell a repeat from a conflict. A continue-as-new replaces the input but keeps the tags, so a tag has the digest of the first input.
/// </summary>
internal static class SingleStart
{
    private const string InputTag = "actorcluster.input-digest";
    private const int DigestBytes = 12;

    /// <exception cref="OrchestrationAlreadyExistsException">The ID belongs to a start with another workflow or input.</exception>
    public static async Task<string> RunAsync(
        DurableTaskClient client, TaskName workflow, object? input, StartOrchestrationOptions options, CancellationToken cancellation)
    {
        var own = client as ScopedTaskClient;
        var id = options.InstanceId!;
        var digest = own is null ? null : DigestOf(id, own.Options.DataConverter.Serialize(input));
        var once = options.WithDedupeStatuses([.. StartOrchestrationOptionsExtensions.ValidDedupeStatuses]);

        // An interceptor may encrypt the input, and a digest would let the cluster's readers guess it.
        if (own is { Options.Interceptors.Count: 0 })
        {
            once = once with { Tags = new Dictionary<string, string>(once.Tags) { [InputTag] = digest! } };
        }

        try
        {
            return await client.ScheduleNewOrchestrationInstanceAsync(workflow, input, once, cancellation).ConfigureAwait(false);
        }
        catch (OrchestrationAlreadyExistsException taken) when (digest is not null)
        {
            var earlier = await client.GetInstanceAsync(id, getInputsAndOutputs: true, cancellation).ConfigureAwait(false);
            if (earlier is null)
            {
                throw;
            }

            if (!earlier.Name.Equals(workflow.Name, StringComparison.OrdinalIgnoreCase))
            {
                throw new OrchestrationAlreadyExistsException($"workflow instance '{id}' belongs to another workflow", taken);
            }

            if (digest != (earlier.Tags.GetValueOrDefault(InputTag) ?? DigestOf(id, earlier.SerializedInput)))
            {
                throw new OrchestrationAlreadyExistsException($"workflow instance '{id}' exists already, and has another input", taken);
            }

            return id;
        }
    }

    private static string DigestOf(string id, string? input) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{id}\n{input}")), 0, DigestBytes);
}
