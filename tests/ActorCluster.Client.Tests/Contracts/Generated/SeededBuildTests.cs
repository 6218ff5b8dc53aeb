using System.Reflection;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Contracts.Generated;

/// <summary>
/// A seed mutates an event class over many builds, with rollbacks. Each build stores an event, and reads those of all earlier builds. A
/// member's value must keep the meaning that it was written or first read with, unless a declaration has named the member.
/// </summary>
public sealed class SeededBuildTests(EventNode node) : IClassFixture<EventNode>
{
    private const int BuildsPerSeed = 12;

    [Fact]
    public async Task An_accepted_build_reads_all_earlier_values_as_equal_and_a_refused_one_starts_with_its_lines()
    {
        var plans = Tier.Seeds(1, Tier.Pick(4, 120)).ToDictionary(seed => seed, seed => EventDesign.Generate(new(seed), BuildsPerSeed));
        var program = Compile(
            from plan in plans
            from build in plan.Value.Index()
            select build.Item.SourceIn($"Seed{plan.Key}.Build{build.Index}"));
        foreach (var (seed, designs) in plans)
        {
            await node.Client.Spaces.CreateAsync($"seed{seed}");
            using var builds = new Builds($"Endpoints={node.Node.Settings.Self.Client};Space=seed{seed}");
            await RunAsync(builds, seed, designs, index => program.GetType($"Seed{seed}.Build{index}.Changed", throwOnError: true)!);
            await node.Client.Spaces.DeleteAsync($"seed{seed}");
        }
    }

    private static async Task RunAsync(Builds builds, int seed, List<EventDesign> designs, Func<int, Type> classOf)
    {
        HashSet<string> deployed = [];
        HashSet<int> declared = [];
        List<Dictionary<int, string>> meanings = [];
        foreach (var (index, design) in designs.Index())
        {
            var story = $"seed {seed}, build {index}:\n{string.Join('\n', designs.Take(index + 1).Select(each => each.Signature))}";
            var isRollback = !deployed.Add(design.Signature);
            var (host, refusal) = await StartAsync(builds, classOf(index));
            Assert.True(refusal == "" || !isRollback, $"{story}\n{refusal}");
            var named = Regex.Matches(refusal, @"changes/Changed\.(m\d+)").Select(match => match.Groups[1].Value).ToHashSet();
            declared.UnionWith(designs.SelectMany(each => each.Members).Where(each => named.Contains(each.Stored)).Select(each => each.Id));

            var topics = Builds.ClusterOf(host).Topics;
            var sample = classOf(index).GetMethod("Sample")!.Invoke(null, null)!;
            await topics.PublishAsync("key", sample);
            meanings.Add(MeaningsOf(sample));
            foreach (var stored in isRollback ? [] : await topics.ReadAsync("changes").ToListAsync())
            {
                var read = MeaningsOf(typeof(SeededBuildTests).GetMethod(nameof(Read), BindingFlags.NonPublic | BindingFlags.Static)!
                    .MakeGenericMethod(classOf(index)).Invoke(null, [stored])!);
                var meant = meanings[(int)stored.Offset - 1];
                foreach (var id in meant.Keys.Union(read.Keys).Except(declared).ToList())
                {
                    var member = design.Members.Find(each => each.Id == id);
                    var isOptional = meant.ContainsKey(id) || member is { IsNullable: true } or { HasDefault: true };
                    meant.TryAdd(id, read.GetValueOrDefault(id, "none"));
                    Assert.True(isOptional && meant[id] == read.GetValueOrDefault(id), $"{story}\nevent {stored.Offset} has lost m{id}");
                }
            }

            await host.StopAsync();
            host.Dispose();
        }
    }

    /// <returns>The refusal is empty if the build has needed no declaration.</returns>
    private static async Task<(IHost Host, string Refusal)> StartAsync(Builds builds, Type eventClass)
    {
        var add = typeof(ActorClusterEventServices).GetMethod(nameof(ActorClusterEventServices.AddEvents))!.MakeGenericMethod(eventClass);
        Build build = new(services => add.Invoke(null, [services]));
        try
        {
            return (await builds.StartAsync(build), "");
        }
        catch (InvalidOperationException refused)
        {
            return (await builds.StartAsync(build.DeclaringAsIn(refused.Message)), refused.Message);
        }
    }

    private static T Read<T>(Event stored) => stored.DataAs<T>()!;

    private static Dictionary<int, string> MeaningsOf(object changed) =>
        (Dictionary<int, string>)changed.GetType().GetMethod("Meanings")!.Invoke(changed, null)!;

    private static Assembly Compile(IEnumerable<string> sources)
    {
        const string Usings = "using System; using System.Collections.Generic; using System.Text.Json.Serialization;";
        var libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).Split('.')[0] == "System").Append(typeof(TopicAttribute).Assembly.Location);
        var compilation = CSharpCompilation.Create(
            "Generated", [CSharpSyntaxTree.ParseText(Usings + string.Concat(sources))],
            libraries.Select(path => MetadataReference.CreateFromFile(path)),
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(each => each.Severity == DiagnosticSeverity.Error).Take(5)));
        return Assembly.Load(image.ToArray());
    }
}
