using System.Text;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>Definitions in files, as editors save them.</summary>
public sealed class SagaFilesTests : IDisposable
{
    private const string Definition = """{"name": "order", "steps": [{"name": "a", "action": {"url": "http://127.0.0.1:9002/ü"}}]}""";

    private readonly string file = Path.GetTempFileName();
    private readonly SagaRegistry registry = new(new HttpSteps(new HttpClient(), NoGuard.Instance));

    public void Dispose() => File.Delete(file);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_byte_order_mark_is_no_part_of_a_definition(string encoding)
    {
        File.WriteAllText(file, Definition, Encoding.GetEncoding(encoding));
        registry.AddFiles(Settings());
        Assert.Equal("order", Assert.Single(registry.All).Name);
    }

    [Fact]
    public void An_older_encoding_is_named_with_the_file()
    {
        File.WriteAllText(file, Definition, Encoding.Latin1);
        var error = Assert.Single(Assert.Throws<SettingsException>(() => registry.AddFiles(Settings())).Errors);
        Assert.Equal(file, error.Value);
        Assert.Contains("the byte 0xFC is not UTF-8", error.Rule);
    }

    private SagaSettings Settings() => new([file], 3, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(5));
}
