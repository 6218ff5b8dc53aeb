using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorCluster.Client;
using ActorCluster.Client.Testing;
using ActorCluster.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

/// <summary>An application can return any of our values from an endpoint.</summary>
public sealed class PublicValuesJsonTests
{
    private static readonly JsonSerializerOptions Web = new JsonOptions().SerializerOptions;

    [Theory]
    [InlineData("ActorCluster.Client")]
    [InlineData("ActorCluster.Workflows")]
    [InlineData("ActorCluster.EntityFrameworkCore")]
    [InlineData("ActorCluster.Core")]
    [InlineData("ActorCluster")]
    public void Every_public_value_has_a_contract_that_can_be_written(string assembly)
    {
        var values = Assembly.Load(assembly).GetExportedTypes().Select(Closed).OfType<Type>().Where(IsValue).ToList();

        var problems = values.Select(type => ProblemOf(type, [])).OfType<string>().Distinct().ToList();

        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    [Fact]
    public void Bytes_come_back_equal_and_an_event_embeds_its_data()
    {
        Bytes[] all = ["text \"é\"", new byte[] { 0xFF, 0 }, default];
        var stored = ClusterModelFactory.Event(NewEvent.Of("placed", "k", new { total = 42 }));
        var key = new KeyValue("a", new byte[] { 0xFF }, 1, 2, 3);

        Assert.Equal(all, JsonSerializer.Deserialize<Bytes[]>(JsonSerializer.Serialize(all, Web), Web));
        Assert.Equal(key, JsonSerializer.Deserialize<KeyValue>(JsonSerializer.Serialize(key, Web), Web));
        Assert.Contains("\"data\":{\"total\":42}", JsonSerializer.Serialize(stored, Web));
        Assert.Equal(TopicStart.Offset(7), JsonSerializer.Deserialize<TopicStart>(JsonSerializer.Serialize(TopicStart.Offset(7))));
    }

    [Fact]
    public async Task Endpoints_return_events_keys_and_schedules()
    {
        await using var host = await ActorClusterTestHost.StartAsync();
        var cluster = host.Cluster;
        await cluster.AppendUncheckedAsync("accounts", "ann", 0, [NewEvent.Of("in", "ann", new { amount = 100 })]);
        await cluster.Keys.PutAsync("a", "one");
        await cluster.Schedules.PutAsync("a", new(ScheduleTarget.Event("ticks")) { Every = TimeSpan.FromDays(1) });
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.MapGet("/history", () => cluster.Streams.ReadAsync("accounts", "ann"));
        app.MapGet("/key", () => cluster.Keys.GetAsync("a"));
        app.MapGet("/schedule", () => cluster.Schedules.GetAsync("a"));
        app.Urls.Add("http://127.0.0.1:0");
        await app.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.First()) };

        Assert.Contains("\"data\":{\"amount\":100}", await http.GetStringAsync("/history"));
        Assert.Contains("\"value\":\"one\"", await http.GetStringAsync("/key"));
        Assert.Contains("\"name\":\"ticks\"", await http.GetStringAsync("/schedule"));
    }

    /// <summary>Null for a generic type that cannot hold a string.</summary>
    private static Type? Closed(Type type) => !type.IsGenericTypeDefinition ? type
        : type.GetGenericArguments().All(each => each.GetGenericParameterConstraints().Length == 0
            && !each.GenericParameterAttributes.HasFlag(GenericParameterAttributes.DefaultConstructorConstraint))
            ? type.MakeGenericType([.. type.GetGenericArguments().Select(_ => typeof(string))])
            : null;

    /// <summary>Records, structs, and the client's plain classes. Services, credentials and generated messages are no values.</summary>
    private static bool IsValue(Type type)
    {
        var isRecord = type.GetMethod("<Clone>$") is not null || (type.IsValueType && !type.IsByRefLike);
        var isPlain = type.Assembly == typeof(Bytes).Assembly && type is { IsClass: true, IsAbstract: false }
            && type.BaseType is var parent && (parent == typeof(object) || parent == typeof(Event)) && !type.Name.EndsWith("Client");
        return (isRecord || isPlain) && type != typeof(ActorClusterClientOptions) && !type.IsAssignableTo(typeof(IAsyncDisposable))
            && !type.IsDefined(typeof(CompilerGeneratedAttribute));
    }

    private static string? ProblemOf(Type type, HashSet<Type> seen)
    {
        if (!seen.Add(type))
        {
            return null;
        }

        try
        {
            var contract = Web.GetTypeInfo(type);
            var parts = contract.Properties.Where(each => each.Get is not null && each.CustomConverter is null)
                .Select(each => each.PropertyType).Append(contract.ElementType).OfType<Type>();
            var isUnsupported = contract.Kind == JsonTypeInfoKind.None && contract.Converter.GetType().Name.StartsWith("Unsupported");
            return isUnsupported ? $"{type} is not supported"
                : parts.Select(part => ProblemOf(part, seen)).OfType<string>().Select(problem => $"{type}: {problem}").FirstOrDefault();
        }
        catch (Exception refused) when (refused is InvalidOperationException or NotSupportedException)
        {
            return $"{type}: {refused.Message}";
        }
    }
}
